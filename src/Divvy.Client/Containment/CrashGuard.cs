using System.Collections.Concurrent;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Containment;

/// <summary>Stands before the application's code, so that work which ends its process is found and not run again (E27
/// in docs/design/containment.md). Thread-safe.</summary>
/// <remarks>Ask <see cref="Concerns"/> first, which reads one field unless an instance has crashed lately. A host needs
/// news only when it activates a shard, because that is how such work reaches it.</remarks>
internal sealed class CrashGuard
{
    private const int MaxRemembered = 100_000;
    private const long Loading = long.MaxValue;
    private const long SinglyForMs = 5000;

    private readonly GuardConfig config;
    private readonly SuspectIndex suspects;
    private readonly RunQueue queue;
    private readonly RunRecorder recorder;

    /// <summary>Until when each shard records its work.</summary>
    private readonly ConcurrentDictionary<ShardId, long> watched = [];

    /// <summary>When each stream of batches has begun in a watched shard.</summary>
    private readonly ConcurrentDictionary<ShardId, ConcurrentDictionary<string, long>> streams = [];

    /// <summary>Requests that have run to their end during the watch, and need no second record.</summary>
    private readonly HashSet<ulong> harmless = [];

    private volatile bool isAlert;

    public CrashGuard(GuardConfig config)
    {
        this.config = config;
        suspects = new(config.NowMs);
        queue = new(config.NowMs, suspects.Has);
        recorder = new(config, queue, suspects);
    }

    public void Start() => _ = recorder.RunAsync(Review);

    /// <inheritdoc cref="RunRecorder.NoteRegistration"/>
    public void NoteRegistration() => recorder.NoteRegistration();

    /// <summary>Call it before a shard is prepared or activated, and <see cref="EndLoad"/> afterwards.</summary>
    /// <remarks>A load is recorded before its preparation, for which the requests of a planned move do not wait.
    /// </remarks>
    public async Task BeginLoadAsync(ShardId shard, Revision role, bool prepares, CancellationToken cancellationToken)
    {
        if (config.Watch == TimeSpan.Zero)
            return;
        if (prepares)
            queue.BeginLoad(shard);
        await recorder.CatchUpAsync(role.Value, prepares).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (suspects.WatchLeftMs <= 0)
            return;
        watched[shard] = Loading;
        streams.TryRemove(shard, out _);
        // The shard may have been here before, with other states.
        lock (harmless)
            harmless.Clear();
    }

    /// <summary>A shard that has loaded for longer than the watch lasts is watched afterwards all the same.</summary>
    public void EndLoad(ShardId shard, HandlerKind call, bool hasSucceeded)
    {
        if (call != HandlerKind.PrepareAdd || !hasSucceeded)
            queue.EndLoad(shard);
        // A host that drops a shard may be closing its session, and a list that outlives that would show a crash.
        if (call == HandlerKind.Add)
            queue.Signal();
        var leftMs = Math.Max(suspects.WatchLeftMs, (long)config.Watch.TotalMilliseconds / 2);
        watched.TryUpdate(shard, config.NowMs() + leftMs, Loading);
    }

    public bool IsWatched(ShardId shard) => watched.TryGetValue(shard, out var untilMs) && config.NowMs() < untilMs;

    /// <summary>False: any work of the key can simply run.</summary>
    public bool Concerns(ShardId shard, string key) => isAlert && (IsWatched(shard) || suspects.MayHave(key));

    /// <summary>Whether the work is a suspect or in quarantine, so that it must not be part of a batch.</summary>
    public bool IsSuspect(WorkName work) => suspects.Has(work);

    /// <summary>How much work of a watched shard may run together. What the crashed owner was running comes first. So
    /// a stream begins one piece at a time, and the next crash makes only one of them a suspect.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="stream">Names a partition or a projection.</param>
    /// <param name="most">The size of its later batches.</param>
    public int GetBatchSize(ShardId shard, string stream, int most)
    {
        var nowMs = config.NowMs();
        var beganMs = streams.GetOrAdd(shard, _ => []).GetOrAdd(stream, nowMs);
        return nowMs - beganMs < SinglyForMs ? 1 : most;
    }

    /// <summary>Waits until work may run. Enter the result, and dispose it afterwards.</summary>
    /// <returns>Null: the work needs no record.</returns>
    /// <exception cref="QuarantineException">It must not run.</exception>
    public async Task<RecordedRun?> BeginAsync(ShardId shard, WorkName work, CancellationToken cancellationToken)
    {
        if (suspects.Has(work))
            return await BeginSuspectAsync(work, cancellationToken).ConfigureAwait(false);
        var needsRecord = IsWatched(shard) && !IsHarmless(work);
        return needsRecord ? await BeginBatchAsync([work], cancellationToken).ConfigureAwait(false) : null;
    }

    /// <summary>The same for a suspect.</summary>
    /// <exception cref="QuarantineException">It must not run.</exception>
    public async Task<RecordedRun> BeginSuspectAsync(WorkName work, CancellationToken cancellationToken)
    {
        // An operator's release retries parked work at once.
        if (!work.IsTransient && suspects.FindQuarantine(work) is not null)
            await recorder.ReadLatestAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        return suspects.FindQuarantine(work) is { } quarantine
            ? throw quarantine
            : await RecordAsync([work], cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The same for work that runs together, and of which none is a suspect.</summary>
    public async Task<RecordedRun?> BeginBatchAsync(IReadOnlyList<WorkName> all, CancellationToken cancellationToken) =>
        recorder.HasJustFailed ? null : await RecordAsync(all, cancellationToken).ConfigureAwait(false);

    /// <summary>Runs the code of some work between <see cref="BeginAsync"/> and its end.</summary>
    /// <exception cref="QuarantineException">It was not run.</exception>
    public async ValueTask RunAsync(
        ShardId shard, WorkName work, Func<RecordedRun?, ValueTask> code, CancellationToken cancellationToken)
    {
        using var run = await BeginAsync(shard, work, cancellationToken).ConfigureAwait(false);
        try
        {
            await EnterAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            run?.NoteFailure(failure);
            throw;
        }

        async ValueTask EnterAsync()
        {
            run?.Enter();
            await code(run).ConfigureAwait(false);
        }
    }

    private async Task<RecordedRun> RecordAsync(IReadOnlyList<WorkName> work, CancellationToken cancellationToken)
    {
        var run = new RecordedRun(queue, work) { Survived = NoteSurvival };
        queue.Add(run);
        try
        {
            await run.Permitted.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return run;
        }
        catch (OperationCanceledException)
        {
            run.Dispose();
            throw;
        }
    }

    private bool IsHarmless(WorkName work)
    {
        var id = work.Id.Exact;
        lock (harmless)
            return harmless.Contains(id);
    }

    private void NoteSurvival(RecordedRun run)
    {
        if (run.IsTrial)
            suspects.Clear(run.Work[0]);
        if (run.Work is not [{ Kind: RunKind.Request, HasUnknownInput: false } request])
            return;
        lock (harmless)
        {
            if (harmless.Count < MaxRemembered)
                harmless.Add(request.Id.Exact);
        }
    }

    private bool Review()
    {
        var nowMs = config.NowMs();
        var isWatching = !suspects.AreCrashesExplained
            && (suspects.WatchLeftMs > 0 || watched.Any(shard => shard.Value > nowMs));
        if (!isWatching && !watched.IsEmpty)
        {
            watched.Clear();
            streams.Clear();
            lock (harmless)
            {
                harmless.Clear();
                harmless.TrimExcess();
            }
        }

        isAlert = isWatching || !suspects.IsEmpty;
        return isAlert;
    }
}
