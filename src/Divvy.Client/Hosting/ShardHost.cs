using Divvy.Client.CacheLeases;
using Divvy.Client.Connections;
using Divvy.Client.Containment;
using Divvy.Client.Hosting.Session;
using Divvy.Client.Hosting.StateTransfer;
using Divvy.Client.Http;
using Divvy.Client.Metering;
using Divvy.Client.Peers;
using Divvy.Client.Servers;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Runtime;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.Hosting;

/// <summary>One instance of a sharded service. It holds a session, activates and releases shards through its
/// <see cref="IShardHandler"/>, and admits requests for the shards that it owns.</summary>
/// <remarks><see cref="HostMachine"/> implements the protocol in docs/design/handoff.md; this type provides its clock,
/// server stream and handler tasks. A process can have many hosts that share channels. In ASP.NET Core,
/// <c>AddShardHost</c> and <c>UseShardHost</c> manage the host for you. Thread-safe.
/// <para>Call <see cref="Start"/> or <see cref="StartAsync"/> once. To shut down, call <see cref="DrainAsync"/> to move
/// the shards away, then <see cref="StopAsync"/> to release the rest and close the session.</para></remarks>
public sealed class ShardHost : IAsyncDisposable
{
    private readonly ShardHostOptions options;
    private readonly ServerChannels servers;
    private readonly HostClock clock;
    private readonly Random dice;
    private readonly ILogger logger;
    private readonly HostShell shell;
    private readonly RoleDirectory directory;
    private readonly LoadMeter loads;
    private readonly StandingLoads standing;
    private readonly bool allowsGrowth;
    private readonly TrafficReporter traffic;
    private readonly HandOverInbox inbox;
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private SessionLoop? session;
    private Task running = Task.CompletedTask;
    private bool ended;
    private int disposed;

    /// <param name="options">The options, which are validated here. <see cref="ShardHostOptions.Servers"/> is ignored
    /// because the channels are passed in.</param>
    /// <param name="handler">The handler for the shards.</param>
    /// <param name="servers">The server channels. The host does not dispose them.</param>
    /// <param name="time">The clock. Default: a monotonic clock that runs while the machine sleeps.</param>
    /// <param name="logger">The logger, or null to disable logging.</param>
    /// <param name="dice">The random source for nonces and retry jitter, or null for the system's.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists them.</exception>
    public ShardHost(
        ShardHostOptions options,
        IShardHandler handler,
        ServerChannels servers,
        TimeProvider? time = null,
        ILogger<ShardHost>? logger = null,
        Random? dice = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(servers);
        ArgumentNullException.ThrowIfNull(options);
        OptionErrors.ThrowIfAny(ShardHostOptionsValidator.ErrorsButServers(options));
        this.options = options;
        this.servers = servers;
        this.logger = logger?.Escaped() ?? NullLogger<ShardHost>.Instance;
        Proxies = new ProxyLog(this.logger);
        this.dice = dice ?? Random.Shared;
        Ended = stopping.Token;
        clock = new HostClock(time ?? BootTimeProvider.Instance);
        directory = new RoleDirectory(options.MoveGracePeriod, clock.Time);
        allowsGrowth = SplitSupport.IsDeclaredBy(handler);
        standing = new StandingLoads(options, shard => directory.Find(shard)?.Role == ShardRole.Active);
        loads = new LoadMeter(clock.Time, shard => directory.Find(shard)?.Range, standing);
        traffic = new TrafficReporter(options.Namespace, options.InstanceId, servers, clock.Time)
        {
            TakeStoreReport = options.TakeStoreReport,
        };
        traffic.Meter.MakeContinuous();
        Failures = new ShardFailures(() => Shards, clock.Time);
        inbox = new HandOverInbox(options.MaxHandOverBytesHeld);
        Peers = PeerClient.Create(options);
        Verifier = new PeerVerifier(options.AcceptOlderPeers, clock.Time);
        HandOvers = new HandOverSender(options, Peers, Verifier, clock.Time);
        Guard = CreateGuard();
        var runner = CreateRunner(handler);
        Reporter = runner.Reporter;
        Reporter.HistoryOffered = traffic.Enable;
        shell = new HostShell(options, clock, this.logger)
        {
            RunHandler = async (call, ownershipEnded, cancellationToken) =>
            {
                // Nobody is inside any more, and the shard is given away when this returns (R26).
                var copies = call.Kind == HandlerKind.PrepareDrop
                    ? Copies!.TakeBackAsync(call.Shard)
                    : Task.CompletedTask;
                var result = await runner.RunAsync(call, ownershipEnded, cancellationToken).ConfigureAwait(false);
                await copies.ConfigureAwait(false);
                return result;
            },
            Forget = runner.Forget,
        };
        Reporter.Progress.Extend = call => shell.Drive((machine, now) => machine.HandlerProgressed(call, now));
        Copies = new CacheLeaseCoordinator(
            () => shell.NowMs, () => shell.Read(machine => (machine.Session, machine.DeadlineMs)), clock.Time,
            this.dice);
        Stamps = new StampClock(clock.Time, shell.FindGate);
    }

    /// <summary>Raised for each ownership event, in order, on the thread that caused it, before the change is visible
    /// elsewhere. Handlers must be fast and must not call the host. Subscribe before starting the host.</summary>
    public event Action<OwnershipEvent>? OwnershipChanged
    {
        add => shell.OwnershipChanged += value;
        remove => shell.OwnershipChanged -= value;
    }

    public string Namespace => options.Namespace;

    public InstanceId InstanceId => new(options.InstanceId);

    /// <summary>The current session. There is none before registration and between sessions.</summary>
    public SessionId Session => shell.Read(machine => machine.Session);

    /// <summary>Whether the session is currently valid. Without a valid session, every request is rejected.</summary>
    public bool HasSession => shell.Read(machine => machine.DeadlineMs) > clock.NowMs;

    /// <summary>Until when the session is believed, counted from the making of the host.</summary>
    internal TimeSpan SessionDeadline =>
        TimeSpan.FromMilliseconds(Math.Max(0, shell.Read(machine => machine.DeadlineMs)));

    /// <summary>The shards that this host holds, in shard order.</summary>
    public IReadOnlyList<HostedShardView> Shards => shell.Read(machine => machine.View());

    /// <summary>The number of queued requests.</summary>
    public int WaitingRequests => shell.Read(machine => machine.WaitingRequests);

    /// <summary>What the servers said last to a host that has no session; null: nothing, or all is well.</summary>
    internal string? RegistrationProblem => HasSession ? null : session?.LastRefusal;

    /// <summary>Why the last shard could not be loaded, and how long ago that was; null: none has failed since one
    /// was.</summary>
    internal (string Error, TimeSpan Age)? LoadProblem => shell.Read(machine => machine.LoadProblem) is { } problem
        ? (problem.Error, TimeSpan.FromMilliseconds(clock.NowMs - problem.AtMs))
        : null;

    /// <summary>Completes when the started host has its first session.</summary>
    internal Task Granted => session!.Granted;

    /// <summary>How long the host has been known to the servers.</summary>
    internal TimeSpan Age => session?.Age ?? TimeSpan.Zero;

    /// <summary>Whether the shards are on their way to other instances for good.</summary>
    internal bool IsDraining => session?.IsDraining == true;

    /// <summary>Whether a drain has ended early because no other instance could take the shards.</summary>
    internal bool HasNoSuccessor { get; private set; }

    /// <summary>Shards that the handler fails to load.</summary>
    internal ShardFailures Failures { get; }

    /// <summary>Cancelled when the host has stopped.</summary>
    internal CancellationToken Ended { get; }

    /// <summary>What gateways keep of this instance's answers.</summary>
    internal CacheLeaseCoordinator Copies { get; }

    internal ProxyLog Proxies { get; init; }

    /// <summary>The clock of every wait.</summary>
    internal TimeProvider Time => clock.Time;

    /// <summary>For requests to other instances.</summary>
    internal HttpMessageInvoker Peers { get; }

    /// <summary>Whom this instance accepts as a peer, and its own credential.</summary>
    internal PeerVerifier Verifier { get; }

    internal CrashGuard Guard { get; }

    internal StampClock Stamps { get; }

    internal HandOverSender HandOvers { get; }

    internal HostReporter Reporter { get; }

    internal ShardHostOptions Options => options;

    /// <inheritdoc cref="RoleDirectory.Cluster"/>
    internal string? Cluster => directory.Cluster;

    /// <inheritdoc cref="HostShell.IgnoresExtensions"/>
    internal void IgnoreExtensions() => shell.IgnoresExtensions = true;

    /// <inheritdoc cref="RoleDirectory.EventFloor"/>
    internal long EventFloor => directory.EventFloor;

    /// <inheritdoc cref="RoleDirectory.Pause"/>
    internal Rpc.Sharding.Pause? Pause => directory.Pause;

    /// <summary>Whether the namespace lists its shards by name instead of by key. Known after registration.</summary>
    public bool IsListed => directory.IsListed;

    /// <summary>Finds the known shard that covers a key's hash. Returns null if there is none, and always in a listed
    /// namespace.</summary>
    public ShardId? FindShard(ulong hash) => directory.Find(hash);

    /// <summary>Starts registering and returns immediately. Failures are logged and retried.</summary>
    /// <exception cref="InvalidOperationException">The host was already started or has no address.</exception>
    public void Start()
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(ended, this);
            if (session is not null)
                throw new InvalidOperationException($"{options.InstanceId} was already started");
            if (options is { TakesRequests: true, Address: null })
            {
                throw new InvalidOperationException(
                    $"{options.InstanceId} has no Address: set where callers and other instances reach it");
            }
            StartupHeap.Settle();
            session = new SessionLoop(options, shell, directory, loads, Reporter, servers, clock.Time, dice, logger)
            {
                Verifier = Verifier,
                Guard = Guard,
                AllowsGrowth = allowsGrowth,
            };
            Guard.Start();
            running = session.RunAsync(stopping.Token);
            if ((options.CreateRenewer?.Invoke() ?? HttpRenewer.For(servers)) is { } renewer)
                new SpareRenewal(shell, renewer, logger, stopping.Token).Start();
            _ = traffic.RunAsync(stopping.Token);
        }
    }

    /// <summary>Starts the host and waits for a session.</summary>
    /// <exception cref="ShardHostException">No session was granted within
    /// <see cref="ShardHostOptions.RegisterTimeout"/>, and the host has stopped. The message contains the servers'
    /// response and, if the instance id is in use, its holder.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        Start();
        var started = session!;
        try
        {
            await Granted.WaitAsync(options.RegisterTimeout, clock.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Kill();
            throw started.Failure($"got no session within {options.RegisterTimeout.TotalSeconds:0.#} s");
        }
        catch
        {
            Kill();
            throw;
        }
    }

    /// <summary>Moves the shards to other instances. Waits up to <see cref="ShardHostOptions.DrainTimeout"/>, and only
    /// while another instance can take them. Returns false if shards remain.</summary>
    public async Task<bool> DrainAsync(CancellationToken cancellationToken = default)
    {
        shell.Drive((machine, _) => machine.Leave());
        session?.Drain();
        var began = clock.Time.GetTimestamp();
        try
        {
            // A move that was planned before the servers heard of the drain may still bring a shard.
            do
            {
                if (!await IsEmptyInTimeAsync(began, cancellationToken).ConfigureAwait(false))
                {
                    HasNoSuccessor = true;
                    logger.NobodyTakes(options.InstanceId, Shards.Count(shard => shard.Held != HeldState.Nothing));
                    return false;
                }
                await Task.Delay(options.DrainLinger, clock.Time, cancellationToken).ConfigureAwait(false);
            }
            while (!shell.Read(machine => machine.IsEmpty));
            return true;
        }
        catch (TimeoutException)
        {
            var held = Shards.Count(shard => shard.Held != HeldState.Nothing);
            logger.DrainTimedOut(options.InstanceId, held, options.DrainTimeout);
            return false;
        }
    }

    /// <summary>False: nobody takes what is left.
    /// <exception cref="TimeoutException">The time for draining is over.</exception></summary>
    private async Task<bool> IsEmptyInTimeAsync(long began, CancellationToken cancellationToken)
    {
        var left = TimeSpan.FromTicks(Math.Max(0, (options.DrainTimeout - clock.Time.GetElapsedTime(began)).Ticks));
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var empty = shell.WhenEmptyAsync(enough.Token);
        var hopeless = session?.NobodyTakesAsync(enough.Token) ?? Task.CompletedTask;
        try
        {
            await Task.WhenAny(empty, hopeless).WaitAsync(left, clock.Time, cancellationToken).ConfigureAwait(false);
            return empty.IsCompletedSuccessfully;
        }
        finally
        {
            await enough.CancelSafelyAsync(logger).ConfigureAwait(false);
        }
    }

    /// <summary>Releases all shards, waits for the handlers, and closes the session so that other instances need not
    /// wait for it to expire. If the handlers do not finish in time, the session is left to expire.</summary>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (!TryEnd(out var loop))
            return;
        var leaving = shell.Read(machine => machine.Session);
        loop?.Leave();
        shell.Drive((machine, now) => machine.EndSession(now));
        try
        {
            await shell.WhenEmptyAsync(cancellationToken)
                .WaitAsync(options.HandlerTimeout, clock.Time, cancellationToken).ConfigureAwait(false);
            await Copies.TakeBackAsync(null).ConfigureAwait(false);
            if (loop is not null && !leaving.IsNone)
            {
                if (loop.Deregister(leaving))
                    await running.WaitAsync(options.ServerTimeout, clock.Time, cancellationToken).ConfigureAwait(false);
                else
                    logger.LeavingUnregistered(options.InstanceId, "there is no stream to a server");
            }
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            logger.LeavingUnregistered(options.InstanceId, "handlers or the server did not finish in time");
        }
        await EndAsync().ConfigureAwait(false);
    }

    /// <summary>Simulates a crash, for tests and demos: the servers are not notified, and the session expires. When
    /// this returns, requests are rejected and tokens are cancelled. Running handlers are left to finish.</summary>
    public void Kill()
    {
        if (!TryEnd(out _))
            return;
        stopping.CancelSafely(logger);
        shell.AckSink = null;
        shell.Drive((machine, now) => machine.EndSession(now));
        shell.Dispose();
    }

    /// <summary>Admits a request. Waits while the shard is moving here, or while the request has newer routing
    /// information than this instance. Dispose the result after the response is sent.</summary>
    /// <exception cref="OperationCanceledException">The caller cancelled while waiting.</exception>
    public ValueTask<ShardAdmission> EnterAsync(ShardRequest request, CancellationToken cancellationToken = default)
    {
        return TryEnter(request.Shard) is { } served
            ? ValueTask.FromResult(served)
            : EnterSlowlyAsync(request, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
            return;
        await StopAsync().ConfigureAwait(false);
        await EndAsync().ConfigureAwait(false);
        if (options.PeerHandler is null)
            Peers.Dispose();
        stopping.Dispose();
    }

    /// <summary>Drops all shards, and continues in a new session. It does nothing between two streams, so call it
    /// again for as long as its reason holds.</summary>
    internal void RestartSession() => _ = session?.RestartAsync(Ended);

    /// <summary>A clause that says why this instance takes no shard that has no owner; empty: it would.</summary>
    internal string ExplainNoOwner() => options.ShapeRejection?.Invoke() is { } rejection
        ? $", and instance {InstanceId} takes no shard. {rejection.ReplaceLineEndings(" ").TrimEnd('.')}"
        : "";

    /// <summary>Takes the state another instance hands over. Null: taken; otherwise why not.</summary>
    internal string? Receive(ShardId shard, SessionId meantFor, Revision yielding, HandOver state)
    {
        if (meantFor != Session || !HasSession)
            return $"it is meant for session {meantFor}, which is not the one of {options.InstanceId}";
        if (directory.Find(shard) is not { Role: ShardRole.Preparing or ShardRole.Prepared } role
            || role.Revision > yielding)
            return $"shard {shard} is not moving to {options.InstanceId} under revision {yielding}";
        return inbox.TryKeep(shard, yielding, state)
            ? null
            : $"{options.InstanceId} already holds {options.MaxHandOverBytesHeld} bytes of state";
    }

    /// <summary>Lets a request in where the shard is owned and open; null: <see cref="EnterAsync"/> decides.</summary>
    internal ShardAdmission? TryEnter(ShardId shard)
    {
        if (shell.FindGate(shard) is not { } door || !door.TryEnter(clock.NowMs, out var admission))
            return null;
        return Decided(shard, new AdmitResult { Kind = AdmitKind.Serve, Admission = admission });
    }

    /// <summary>Whether a request comes from another cluster, to an address that was one of its instances'.</summary>
    internal bool IsForeign(string? cluster) =>
        cluster is { Length: > 0 } && Cluster is { Length: > 0 } own && cluster != own;

    /// <summary>False: the key belongs to another shard. True also where no key leads to a shard, or where this
    /// instance has not heard of the shard.</summary>
    internal bool Covers(ShardId shard, string key)
    {
        var hash = KeyHash.Of(key);
        return IsListed || directory.Find(hash) == shard || directory.Find(shard)?.Range.Contains(hash) != false;
    }

    /// <summary>Whether this instance has the shard, expects it, or has had it lately.</summary>
    internal bool Knows(ShardId shard) => shell.FindGate(shard) is not null;

    /// <summary>Whether requests for the shard are let in as they come.</summary>
    internal bool IsOpen(ShardId shard) => shell.FindGate(shard)?.IsOpen == true;

    /// <summary>Lets a read in at a prepared standby; otherwise, and always in an exclusive namespace, it is
    /// misdirected.</summary>
    internal ShardAdmission EnterAsReplica(ShardId shard) =>
        !directory.IsExclusive
            && shell.Drive((machine, now) => machine.AdmitReplica(shard, now)) is { } admission
            ? new ShardAdmission(shell, shard, new AdmitResult { Kind = AdmitKind.Serve, Admission = admission })
            {
                IsReplica = true,
            }
            : new ShardAdmission(shell, shard, new AdmitResult { Kind = AdmitKind.Misdirected });

    /// <summary>From here on, this flow of control is the handler of a request that was let in.</summary>
    internal void EnterScope(string? chain, ShardAdmission admission) => ShardScope.Enter(
        chain, ShardScope.Name(Namespace, admission.Shard, Session), admission.Shard,
        admission.IsReplica ? null : Stamps);

    /// <summary>The shard of a request that was let in, as its handler knows it.</summary>
    internal ShardContext ContextOf(ShardAdmission admission)
    {
        var role = directory.Find(admission.Shard);
        return new ShardContext
        {
            Namespace = options.Namespace,
            Shard = admission.Shard,
            Range = role?.Range ?? default,
            Generation = admission.Generation,
            Attempt = 1,
            Reason = role?.Reason ?? "",
            OwnershipEnded = admission.TenureEnded,
            Loads = standing,
        };
    }

    /// <summary>A request could not be sent on to the next owner.</summary>
    internal void ForwardingFailed(ShardId shard) => shell.Drive((machine, _) => machine.ForwardingFailed(shard));

    private CrashGuard CreateGuard() => new(new(options.Namespace, options.InstanceId, servers, clock.Time, logger)
    {
        Watch = options.CrashWatch,
        Session = () => Session.Value,
        NowMs = () => clock.NowMs,
        Ended = Ended,
    });

    private HandlerRunner CreateRunner(IShardHandler handler)
    {
        // Divvy's own handlers wrap those of the application, which are guarded already.
        var guarded = handler is IHandlerWrapper ? handler : new GuardedHandler(handler);
        var kept = new HandOverInbox(long.MaxValue);
        return new(options, guarded, inbox, kept, HandOvers, clock.Time, logger) { Guard = Guard, Loads = standing };
    }

    private async ValueTask<ShardAdmission> EnterSlowlyAsync(ShardRequest request, CancellationToken cancellationToken)
    {
        var maxWait = request.MaxWait is { } wait && wait < options.MaxQueueTime ? wait : options.MaxQueueTime;
        // Whatever is still inside has been cancelled, and waits for nothing any more.
        if (directory.Departures.IsOverdue(request.Shard))
            request = request with { Stamp = null };
        var result = await shell.AdmitAsync(request, (long)maxWait.TotalMilliseconds, cancellationToken)
            .ConfigureAwait(false);
        return Decided(result.LetInto ?? request.Shard, result);
    }

    private ShardAdmission Decided(ShardId shard, in AdmitResult result)
    {
        if (ClientMetrics.Admissions.Enabled)
        {
            ClientMetrics.Admissions.Measure(
                1, new("namespace", options.Namespace), new("decision", result.Kind.ToString()));
        }
        if (result.Kind != AdmitKind.Serve)
            return new ShardAdmission(shell, shard, result);
        return new ShardAdmission(shell, shard, result, loads.Of(shard), directory.Departures.Of(shard), traffic.Meter);
    }

    private bool TryEnd(out SessionLoop? loop)
    {
        lock (gate)
        {
            loop = session;
            var first = !ended;
            ended = true;
            return first;
        }
    }

    private async Task EndAsync()
    {
        await stopping.CancelSafelyAsync(logger).ConfigureAwait(false);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        inbox.Clear();
        shell.Dispose();
    }
}
