using Divvy.Entities;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>What the programs of one process share, and where those of its clients begin. Thread-safe.</summary>
public sealed class ProgramHost(EntityClient client, IOutside outside, TimeProvider time, string node)
{
    public const string Namespace = "game";

#if FORMER_RELEASE
    internal const bool IsFormerRelease = true;
#else
    internal const bool IsFormerRelease = false;
#endif

    /// <summary>Set by clients, as a login would be. No turn may see it.</summary>
    internal static AsyncLocal<string?> Ambient { get; } = new();

    internal EntityClient Client => client;

    internal IOutside Outside => outside;

    internal TimeProvider Time => time;

    internal string Node => node;

    /// <summary>Runs a client's block. Its failure is recorded, and not thrown.</summary>
    public async Task RunAsync(Job job)
    {
        Task running = StartAsync(Role.Client, job);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Handles a request with an idempotency key. The response names the job and the run.</summary>
    public async Task<string> HandleAsync(Job job) => $"{job.Path} {await StartAsync(Role.Request, job)}";

    /// <summary>Handles a request that has the key of its only call. The response names the job and the callee's run.</summary>
    public async Task<string> HandleSingleCallAsync(Job job)
    {
        var execution = await Execution.BeginAsync(this, new(Role.Client, job, job.Path, job.Code), CancellationToken.None);
        execution.HasKeyOfRequest = true;
        await execution.RunAsync(new ClientInstructions(this, execution).ExecuteAsync);
        return $"{job.Path} {execution.LastCallee}";
    }

    private async Task<long> StartAsync(Role role, Job job)
    {
        Ambient.Value = job.Path;
        var execution = await Execution.BeginAsync(this, new(role, job, job.Path, job.Code), CancellationToken.None);
        return await execution.RunAsync(new ClientInstructions(this, execution).ExecuteAsync);
    }
}
