using Divvy.Entities;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>An effect that executes a block. Each recorded attempt stands for a charge under the effect's identifier.</summary>
public abstract class Provider(ProgramHost host) : Effect
{
    internal const int Attempts = 3;

    internal static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);

    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    [RetryPolicy(Attempts = Attempts, FirstDelay = "500ms", MaxDelay = "1s")]
    [Throws<DeclinedException>]
    public async Task<Guid> Charge(Job job, CancellationToken token)
    {
        var id = Id;
        var start = new RunStart(Role.Effect, job, job.Path, job.Code)
        {
            Entity = EntityKey,
            EffectId = id,
            Attempts = Attempt,
            Tenant = CallContext.Tenant,
        };
        var execution = await Execution.BeginAsync(host, start, token);
        await execution.RunAsync((_, one) => throw new NotSupportedException($"An effect cannot execute '{one}'."));
        return id;
    }
}

public sealed class UnorderedProvider(ProgramHost host) : Provider(host);

public sealed class OrderedProvider(ProgramHost host) : Provider(host);
