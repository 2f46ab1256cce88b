using System.CommandLine;
using Divvy.Commands.Parsing;

namespace Divvy.Lab.Experiments;

/// <summary><c>--handoff-delay</c>: a fault on purpose, which shows that a lab can fail.</summary>
internal static class HandoffDelayOption
{
    public static Option<Duration> Create(string scenario) => TypedOption.Duration(
        "--handoff-delay", default, $"Delay each handoff of the process that leaves in '{scenario}', to see it fail.");
}
