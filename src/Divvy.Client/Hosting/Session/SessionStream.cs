using System.Collections.Concurrent;
using System.Threading.Channels;
using Divvy.Client.Peers;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.Rpc.Threading;

namespace Divvy.Client.Hosting.Session;

/// <summary>One stream of a session, to one server: the registration, then what comes and what goes until it breaks.
/// Four loops: one reads, one writes, one beats, one reports loads; the first to end ends the stream.</summary>
internal sealed class SessionStream(
    ShardHostOptions options,
    string nonce,
    HostShell shell,
    RoleDirectory directory,
    LoadMeter loads,
    TimeProvider time) : IAsyncDisposable
{
    private static readonly TimeSpan loadInterval = TimeSpan.FromSeconds(1);

    /// <summary>Stands in the queue for a periodic message, and is not sent.</summary>
    private static readonly InstanceMessage placeholder = new();

    private readonly Channel<InstanceMessage> outgoing = Channel.CreateBounded<InstanceMessage>(
        new BoundedChannelOptions(options.MaxPendingMessages) { SingleReader = true });

    /// <summary>Heartbeats and reports. They overtake the acknowledgements of a large activation.</summary>
    private readonly ConcurrentQueue<InstanceMessage> periodic = [];

    private readonly CancellationTokenSource overflowed = new();
    private RpcCall<InstanceMessage, ServerMessage>? call;
    private SessionId session;
    private long ttlMs;
    private bool beatAtOnce;
    private bool takesReports;
    private bool takesBatches;
    private InstanceReport? reported;
    private volatile bool hasReportedProgress;

    public required HostReporter Reporter { get; init; }

    public required PeerVerifier Verifier { get; init; }

    /// <summary>See <see cref="SplitSupport"/>.</summary>
    public bool AllowsGrowth { get; init; }

    /// <summary>The registration named a session to carry on.</summary>
    public bool Resumes { get; private set; }

    public bool WasRegistered { get; private set; }

    public SessionId Session => session;

    /// <summary>The server has acknowledged a heartbeat: it is a server that works.</summary>
    public bool WasAcknowledged { get; private set; }

    /// <summary>Told whether any other instance takes shards, while this one drains.</summary>
    public Action<bool>? OutlookChanged { get; init; }

    /// <summary>Registers. <exception cref="RpcException">The server refused, failed, or took too
    /// long.</exception></summary>
    public async Task<Registered> OpenAsync(IRpcChannel channel, CancellationToken cancellationToken)
    {
        call = channel.Open(ShardingMethods.Session, null, cancellationToken);
        using var late = new SafeTimeout(options.ServerTimeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            await call.WriteAsync(new InstanceMessage { Register = Registration() }, both.Token).ConfigureAwait(false);
            var answer = await call.ReadAsync(both.Token).ConfigureAwait(false);
            if (answer?.Registered is not { } registered)
                throw new RpcException(RpcStatusCode.Internal, "the server did not respond to the registration");
            Accept(registered);
            return registered;
        }
        catch (OperationCanceledException)
            when (late.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new RpcException(
                RpcStatusCode.Unavailable,
                $"{channel.Target}: no response to registration within {options.ServerTimeout.TotalSeconds:0.#} s");
        }
    }

    /// <summary>Carries the stream until it ends. Null: the session goes on; otherwise why the server ended it.
    /// <exception cref="RpcException">The stream broke.</exception></summary>
    public async Task<string?> RunAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, overflowed.Token);
        var reading = ReadAsync(stop.Token);
        Task[] loops = [reading, WriteAsync(stop.Token), BeatAsync(stop.Token), ReportAsync(stop.Token)];
        var first = await Task.WhenAny(loops).ConfigureAwait(false);
        await stop.CancelSafelyAsync().ConfigureAwait(false);
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reading.IsCompletedSuccessfully)
            return await reading.ConfigureAwait(false);
        if (overflowed.IsCancellationRequested)
            throw new RpcException(RpcStatusCode.ResourceExhausted, "the server reads messages too slowly");
        await first.ConfigureAwait(false);
        return null;
    }

    public void Drain() => Send(new InstanceMessage { Drain = new Drain { Session = session.Value } });

    public bool Deregister(SessionId leaving) =>
        Send(new InstanceMessage { Deregister = new Deregister { Session = leaving.Value } });

    /// <summary>Ends the stream, and leaves the session to expire.</summary>
    public void Abort() => overflowed.CancelSafely();

    public async ValueTask DisposeAsync()
    {
        if (call is not null)
            await call.DisposeAsync().ConfigureAwait(false);
    }

    private Register Registration()
    {
        var (resumed, seen) = shell.Drive((machine, now) =>
        {
            machine.RegistrationSent(now);
            return (machine.Session, machine.SeenRevision);
        });
        Resumes = !resumed.IsNone;
        var register = new Register
        {
            Namespace = options.Namespace,
            Instance = options.InstanceId,
            Address = options.TakesRequests
                ? options.Address?.GetLeftPart(UriPartial.Path).TrimEnd('/') ?? ""
                : "",
            Zone = options.Zone,
            Capacity = options.Capacity,
            Nonce = nonce,
            Session = resumed.Value,
            SeenRevision = seen.Value,
            WaitsToServe = true,
            Inherits = true,
            AllowsGrowth = AllowsGrowth,
            AnswersReads = true,
            UsesCredentials = true,
            ChecksShapes = true,
            ShapeRejection = options.Store?.ShapeReport ?? "",
        };
        if (directory.IsDurable && options.Store?.IsInServers == true)
        {
            register.ValuesCluster = directory.Cluster ?? "";
            register.KnownEventFloor = directory.EventFloor;
        }
        foreach (var (name, value) in options.Labels)
            register.Labels[name] = value;
        return register;
    }

    private void Accept(Registered registered)
    {
        session = new SessionId(registered.Session);
        ttlMs = registered.TtlMs;
        shell.RegisteredTtlMs = ttlMs;
        takesReports = registered.TakesReports;
        takesBatches = registered.TakesBatches;
        if (registered.KeepsHistory)
            Reporter.HistoryOffered?.Invoke();
        directory.Cluster = registered.Cluster;
        directory.IsDurable = registered.IsDurable;
        directory.EventFloor = registered.EventFloor;
        directory.Pause = registered.Pause;
        Verifier.Apply(registered.PeerAccess);
        LimitActivation(registered.ActivationTimeoutMs);
        if (!shell.Drive((machine, now) => machine.SessionGranted(session, registered.TtlMs, now)))
        {
            throw new RpcException(
                RpcStatusCode.Internal, $"the server granted session {session}, which was not requested");
        }
        // A resumed session has no more time than its last heartbeat gave it, and a new one that was asked for more
        // than once counts from the first time: such a session asks for more at once.
        beatAtOnce = registered.Resumed || TimeLeft() < 2 * shell.Pace.Interval(ttlMs, shell.NowMs);
        WasRegistered = true;
        shell.BeatAtMs = shell.NowMs;
        directory.IsListed = registered.Layout == ShardingLayout.Listed;
        directory.IsExclusive = registered.Mode == ShardingMode.Exclusive;
        shell.AckSink = SendAck;
        Reporter.Progress.Started = SendProgress;
    }

    private void SendAck(HostAck ack)
    {
        if (!takesBatches || AckBatching.IsNeeded(ack, directory.Find(ack.Shard)))
            Send(new InstanceMessage { Acknowledge = RoleMessages.ToMessage(ack) });
    }

    private void LimitActivation(long timeoutMs)
    {
        if (timeoutMs > 0)
            shell.Drive((machine, _) => machine.LimitActivation(timeoutMs));
    }

    private void SendProgress()
    {
        var progressing = Reporter.Progress.Describe();
        if (progressing.Count == 0 && !hasReportedProgress)
            return;
        hasReportedProgress = progressing.Count > 0;
        SendAhead(new InstanceMessage { Progress = new() { Session = session.Value, Shards = { progressing } } });
    }

    private TimeSpan TimeLeft() =>
        TimeSpan.FromMilliseconds(Math.Max(0, shell.Read(machine => machine.DeadlineMs) - shell.NowMs));

    private async Task<string?> ReadAsync(CancellationToken cancellationToken)
    {
        while (await call!.ReadAsync(cancellationToken).ConfigureAwait(false) is { } message)
        {
            switch (message.MessageCase)
            {
                case ServerMessage.MessageOneofCase.HeartbeatAck:
                    OnHeartbeatAck(message.HeartbeatAck);
                    break;
                case ServerMessage.MessageOneofCase.RoleSet when IsOfRestoredStore(message.RoleSet):
                    shell.Drive((machine, now) => machine.SessionEnded(session, now));
                    return "the store lacks changes that this instance has seen, so it was restored";
                case ServerMessage.MessageOneofCase.RoleSet:
                    OnRoles(message.RoleSet.Session, message.RoleSet.Revision, true, message.RoleSet.Roles);
                    break;
                case ServerMessage.MessageOneofCase.RoleUpdate:
                    OnRoles(message.RoleUpdate.Session, message.RoleUpdate.Revision, false, message.RoleUpdate.Roles);
                    break;
                case ServerMessage.MessageOneofCase.DrainOutlook when message.DrainOutlook.Session == session.Value:
                    OutlookChanged?.Invoke(message.DrainOutlook.NobodyTakes);
                    break;
                case ServerMessage.MessageOneofCase.PeerAccess:
                    Verifier.Apply(message.PeerAccess);
                    break;
                case ServerMessage.MessageOneofCase.SessionEnded
                    when message.SessionEnded.Session == session.Value:
                    shell.Drive((machine, now) => machine.SessionEnded(session, now));
                    return message.SessionEnded.Reason;
                default:
                    // Another session's message counts for nothing (R1); an unknown one comes from a newer server.
                    break;
            }
        }
        throw new RpcException(RpcStatusCode.Unavailable, "the server closed the stream");
    }

    /// <summary>A session ignores older roles (R11), so it would keep those that the store has lost (D9).</summary>
    private bool IsOfRestoredStore(RoleSet set) =>
        Resumes && set.Session == session.Value && set.Roles.Any(role => directory.HasGoneBack(role, set.Revision));

    private void OnHeartbeatAck(HeartbeatAck ack)
    {
        shell.BeatAtMs = shell.NowMs;
        LimitActivation(ack.ActivationTimeoutMs);
        directory.Pause = ack.Pause;
        WasAcknowledged |= shell.Drive((machine, now) =>
            machine.HeartbeatAcked(new SessionId(ack.Session), ack.Number, shell.Believe(ack.TtlMs), now));
    }

    private void OnRoles(long about, long revision, bool isFullSet, IEnumerable<Role> roles)
    {
        if (about != session.Value)
            return;
        RoleAssignment[] assignments = [.. roles.Select(RoleMessages.ToAssignment)];
        directory.Apply(isFullSet, assignments);
        shell.Drive((machine, now) =>
            machine.RolesReceived(session, new Revision(revision), isFullSet, assignments, now));
    }

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        await foreach (var message in outgoing.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            while (periodic.TryDequeue(out var first))
                await call!.WriteAsync(first, cancellationToken).ConfigureAwait(false);
            if (takesBatches)
                AckBatching.Fill(message, outgoing.Reader);
            if (!ReferenceEquals(message, placeholder))
                await call!.WriteAsync(message, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        if (beatAtOnce)
            Beat();
        while (true)
        {
            var interval = shell.Pace.Interval(ttlMs, shell.NowMs);
            var dueMs = shell.NowMs + (long)interval.TotalMilliseconds;
            await Task.Delay(interval, time, cancellationToken).ConfigureAwait(false);
            shell.Pace.NoteDelay(shell.NowMs - dueMs, ttlMs, shell.NowMs);
            Beat();
        }
    }

    private void Beat()
    {
        // Timed when it is queued, before it is sent: the renewal it asks for cannot be older (R18).
        var (number, digest) = shell.Drive((machine, now) => (machine.HeartbeatSent(now), machine.Digest));
        var heartbeat = new Heartbeat { Session = session.Value, Number = number, RoleDigest = digest };
        if (directory.Pause is { } pause && !(pause.Writes && options.Store?.HasWritesInFlight == true))
            heartbeat.Paused = pause.Id;
        heartbeat.Load.AddRange(loads.Take() ?? []);
        SendAhead(new InstanceMessage { Heartbeat = heartbeat });
    }

    /// <summary>Loads change faster than sessions end.</summary>
    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await PeriodicDelay.WaitAsync(loadInterval, time, cancellationToken).ConfigureAwait(false);
            SendProgress();
            if (takesReports && Reporter.Take(session.Value) is var own && !own.Equals(reported))
                SendAhead(new InstanceMessage { Report = reported = own });
            if (loads.Take() is not { } changed)
                continue;
            var report = new LoadReport { Session = session.Value };
            report.Load.AddRange(changed);
            SendAhead(new InstanceMessage { LoadReport = report });
        }
    }

    private void SendAhead(InstanceMessage message)
    {
        periodic.Enqueue(message);
        Send(placeholder);
    }

    /// <summary>Queues a message. Where the limit is reached, messages would be lost without a word: the stream is
    /// given up instead, and the next one repeats what matters.</summary>
    private bool Send(InstanceMessage message)
    {
        if (outgoing.Writer.TryWrite(message))
            return true;
        overflowed.CancelSafely();
        return false;
    }
}
