using Divvy.Entities;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>The interpreters that expire. Their keys begin with x.</summary>
[ExpiresAfter("6s")]
public sealed class Expiring(ProgramHost host) : Interpreter(host)
{
    internal static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(6);

    public static bool Has(string key) => key.StartsWith('x');

    private protected override void Arm(Instruction one, Job job) => ScheduleOf<Expiring>(one).Fire(job);
}
