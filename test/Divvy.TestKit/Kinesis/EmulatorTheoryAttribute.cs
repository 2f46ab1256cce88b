using Xunit;

namespace Divvy.TestKit.Kinesis;

/// <summary>A theory that needs the emulators; see <see cref="EmulatorFactAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class EmulatorTheoryAttribute : TheoryAttribute
{
    public EmulatorTheoryAttribute() => Skip = EmulatorFixture.SkipReason;
}
