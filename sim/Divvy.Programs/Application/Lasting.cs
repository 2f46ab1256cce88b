using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>The interpreters that do not expire.</summary>
public sealed class Lasting(ProgramHost host) : Interpreter(host)
{
    private protected override void Arm(Instruction one, Job job) => ScheduleOf<Lasting>(one).Fire(job);
}
