using Divvy.Client.Hosting.Session;
using Divvy.Core.Hosting;
using Divvy.Rpc.Runtime;

namespace Divvy.Client.Hosting;

// Starts, drains and stops the host.
public sealed partial class ShardHost
{
    private static readonly TimeSpan finishingPoll = TimeSpan.FromMilliseconds(10);

    private bool isFinishing;

    /// <summary>It stops, and admits only the requests that running ones send.</summary>
    internal bool IsFinishing => Volatile.Read(ref isFinishing);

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
            if ((options.Node?.CreateRenewer() ?? HttpRenewer.For(servers)) is { } renewer)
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

    /// <summary>False: no other instance can take the remaining shards.</summary>
    /// <exception cref="TimeoutException">The time for draining is over.</exception>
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
        if (HasNoSuccessor)
            await RetireAsync(cancellationToken).ConfigureAwait(false);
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

    /// <summary>If nobody takes the shards, admits only the requests that running ones send, and waits until all have
    /// ended or are overdue (R35). It can be called again.</summary>
    internal async Task FinishRequestsAsync(CancellationToken cancellationToken)
    {
        if (!HasNoSuccessor || Interlocked.Exchange(ref isFinishing, true))
            return;
        directory.Departures.BeginAll();
        var began = clock.Time.GetTimestamp();
        while (shell.Read(machine => machine.HasRequests) && !cancellationToken.IsCancellationRequested
            && clock.Time.GetElapsedTime(began) < options.MoveGracePeriod + Departure.Unwinding)
            await Task.Delay(finishingPoll, clock.Time, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Lets the handlers save the shards that nobody has taken. The rest of the stop reports one that is late.
    /// </summary>
    private async Task RetireAsync(CancellationToken cancellationToken)
    {
        await FinishRequestsAsync(cancellationToken).ConfigureAwait(false);
        shell.Drive((machine, now) => machine.Retire(now));
        await shell.WhenEmptyAsync(cancellationToken).WaitAsync(options.HandlerTimeout, clock.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
