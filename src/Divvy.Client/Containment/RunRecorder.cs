using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Containment;

/// <summary>Sends a host's <see cref="RunList"/> to the servers, one request at a time, and keeps its
/// <see cref="SuspectIndex"/> current. Thread-safe.</summary>
/// <remarks>Serving matters more than finding a culprit. So if the servers do not respond in time, or reject the
/// request, the work runs without a record.</remarks>
internal sealed partial class RunRecorder(GuardConfig config, RunQueue queue, SuspectIndex suspects)
{
    private const long PollMs = 1000;
    private const long PatienceMs = 2000;
    private const long SuspectPatienceMs = 6000;
    private const long FailedForMs = 5000;

    private static readonly TimeSpan tick = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan attemptTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly ServerRotation rotation = new(config.Servers, _ => TimeSpan.FromMilliseconds(100));
    private TaskCompletionSource? asked;
    private long askedRevision;
    private bool isLatestAsked;
    private (long Session, long Revision) judged;
    private long listedSession;
    private long pollAtMs;
    private long failedUntilMs;
    private bool isListStale;
    private bool isFailing;

    /// <summary>Whether the last request has failed a moment ago.</summary>
    public bool HasJustFailed => queue.NowMs < Volatile.Read(ref failedUntilMs);

    /// <summary>Waits until the index reflects every crash before a revision, and the session has a list.</summary>
    /// <param name="revision">The revision.</param>
    /// <param name="awaitsList">It also waits until the queue's current list is stored.</param>
    public Task CatchUpAsync(long revision, bool awaitsList)
    {
        var session = config.Session();
        lock (gate)
        {
            if (!awaitsList && judged.Session == session && judged.Revision >= revision)
                return Task.CompletedTask;
            askedRevision = Math.Max(askedRevision, revision);
            return Ask();
        }
    }

    /// <summary>Waits until the index reflects every release before this call.</summary>
    public Task ReadLatestAsync()
    {
        lock (gate)
        {
            isLatestAsked = true;
            return Ask();
        }
    }

    /// <summary>If the host has a new session, reports that the end of the former one was no crash.</summary>
    public void NoteRegistration()
    {
        var listed = Volatile.Read(ref listedSession);
        if (listed == 0 || listed == config.Session())
            return;
        lock (gate)
            _ = Ask();
    }

    /// <summary>It never ends, because a suspect can continue after its host has stopped. When idle, it holds no timer.
    /// </summary>
    /// <param name="review">Called after each response. Returns whether the host is on alert.</param>
    public async Task RunAsync(Func<bool> review)
    {
        var isAlert = false;
        while (true)
        {
            var isPollDue = isAlert && queue.NowMs >= pollAtMs;
            var request = new SyncCrashesRequest();
            var (askers, release) = TakeNext(request);
            if (release is null && askers is null && !isPollDue)
            {
                await WaitAsync(isAlert).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            await SyncAsync(request, isPoll: isPollDue || askers is not null).ConfigureAwait(false);
            isAlert = review() && !config.Ended.IsCancellationRequested;
            release?.Invoke();
            askers?.SetResult();
        }
    }

    private Task WaitAsync(bool isAlert)
    {
        var idle = isAlert ? TimeSpan.FromMilliseconds(Math.Max(1, pollAtMs - queue.NowMs)) : Timeout.InfiniteTimeSpan;
        return queue.Changed.WaitAsync(queue.DependsOnTime ? tick : idle, config.Time);
    }

    private Task Ask()
    {
        asked ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Signal();
        return asked.Task;
    }

    /// <summary>Both are taken under one lock, so the list has all that was queued before somebody asked.</summary>
    private (TaskCompletionSource? Askers, Action? Release) TakeNext(SyncCrashesRequest request)
    {
        lock (gate)
        {
            var step = queue.Next();
            request.Runs = step?.List;
            request.RoleRevision = Interlocked.Exchange(ref askedRevision, 0);
            request.NeedsLatest = Interlocked.Exchange(ref isLatestAsked, false);
            return (Interlocked.Exchange(ref asked, null), step?.Release);
        }
    }

    private async Task SyncAsync(SyncCrashesRequest request, bool isPoll)
    {
        Describe(request, isPoll);
        // The first list can be stored although its request fails, and must then be withdrawn like any other.
        Interlocked.CompareExchange(ref listedSession, request.Session, 0);
        var canSend = request.Session != 0 && !config.Ended.IsCancellationRequested;
        var response = canSend ? await TrySendAsync(request).ConfigureAwait(false) : null;
        if (isPoll)
            pollAtMs = queue.NowMs + PollMs;
        isListStale = response is null;
        if (response is null)
            return;
        Volatile.Write(ref listedSession, request.Session);
        suspects.Apply(request, response);
        lock (gate)
            judged = response.JudgedRevision > 0 ? (request.Session, response.JudgedRevision) : judged;
    }

    private void Describe(SyncCrashesRequest request, bool isPoll)
    {
        request.Namespace = config.Namespace;
        request.Instance = config.Instance;
        request.Session = config.Session() is not 0 and var session ? session : listedSession;
        request.FormerSession = request.Session == listedSession ? 0 : listedSession;
        request.WatchMs = (long)config.Watch.TotalMilliseconds;
        request.KnownVersion = suspects.Version;
        if (isListStale || request.Session != listedSession)
            request.Runs ??= queue.List();
        if (isPoll || suspects.HasUrgentNews)
            request.Cleared.AddRange(suspects.ListCleared());
    }

    private async Task<SyncCrashesResponse?> TrySendAsync(SyncCrashesRequest request)
    {
        var isVital = request.RoleRevision > 0 || request.Runs?.Trials.Count > 0;
        var giveUpMs = queue.NowMs + (isVital && !HasJustFailed ? SuspectPatienceMs : PatienceMs);
        for (var failures = 1; ; failures++)
        {
            var position = rotation.Position;
            try
            {
                var response = await SendAsync(config.Servers[position], request).ConfigureAwait(false);
                isFailing = false;
                Volatile.Write(ref failedUntilMs, 0);
                return response;
            }
            catch (Exception failure)
            {
                var delay = rotation.MoveOn(position, failures);
                var mayPass = failure is OperationCanceledException or RpcException { Code: RpcStatusCode.Unavailable };
                var isHopeless = config.Ended.IsCancellationRequested || (!mayPass && failures >= config.Servers.Count);
                if (isHopeless || queue.NowMs >= giveUpMs)
                {
                    NoteFailure(failure);
                    return null;
                }

                await Task.Delay(delay, config.Time).ConfigureAwait(false);
            }
        }
    }

    private async Task<SyncCrashesResponse> SendAsync(IRpcChannel server, SyncCrashesRequest request)
    {
        using var late = new SafeTimeout(attemptTimeout, config.Time);
        return await server.UnaryAsync(ValueMethods.SyncCrashes, request, null, late.Token).ConfigureAwait(false);
    }

    private void NoteFailure(Exception failure)
    {
        Volatile.Write(ref failedUntilMs, queue.NowMs + FailedForMs);
        if (!isFailing && !config.Ended.IsCancellationRequested)
            LogNotRecorded(config.Logger, config.Namespace, failure.SafeMessage());
        isFailing = true;
    }

    [LoggerMessage(
        LogLevel.Information,
        "Work of {Namespace} that ends its process cannot be found while the servers are unavailable or of an older"
        + " version. {Cause}")]
    private static partial void LogNotRecorded(ILogger logger, string @namespace, string cause);
}
