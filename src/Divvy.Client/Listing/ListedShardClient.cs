using System.Collections.Concurrent;
using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Listing;

/// <summary>Adds, reads and finishes the shards of a listed namespace, and stores their state. Thread-safe.</summary>
/// <remarks>A listed namespace contains shards that were added by name. A <see cref="Hosting.ShardHost"/> hosts them
/// like any other shards. Use this client to manage them at run time and to record progress. Each call tries the
/// servers in turn until it times out. All calls are idempotent, so a lost response is harmless.</remarks>
public sealed class ListedShardClient
{
    private readonly string space;
    private readonly ServerChannels servers;
    private readonly ListedShardClientOptions options;
    private readonly TimeProvider time;
    private readonly ServerRotation rotation;

    /// <summary>For each shard, the revision that the last write with an unknown outcome was to replace.</summary>
    private readonly ConcurrentDictionary<ShardId, long> unanswered = [];

    /// <param name="space">The namespace.</param>
    /// <param name="servers">The server channels. The client does not dispose them.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="time">The clock for timeouts and delays, or null for the system clock.</param>
    /// <param name="dice">The random source for retry jitter, or null for the system's.</param>
    /// <exception cref="ArgumentException">The namespace name is invalid, or a duration is not positive.</exception>
    public ListedShardClient(
        string space,
        ServerChannels servers,
        ListedShardClientOptions? options = null,
        TimeProvider? time = null,
        Random? dice = null)
    {
        ArgumentNullException.ThrowIfNull(space);
        ArgumentNullException.ThrowIfNull(servers);
        if (!Names.IsName(space))
            throw new ArgumentException($"the namespace '{space}' is not {Names.Rule}", nameof(space));
        this.space = space;
        this.servers = servers;
        this.options = options ?? new ListedShardClientOptions();
        this.options.Validate();
        this.time = time ?? TimeProvider.System;
        rotation = new(servers, this.options.RetryMin, this.options.RetryMax, dice ?? Random.Shared, first: 0);
    }

    /// <summary>Adds shards. Existing and finished shards are unchanged: a name cannot be reused until it is
    /// forgotten.</summary>
    /// <param name="shards">At most 10,000 shards with distinct names.</param>
    /// <param name="create">If not null, the namespace is created if it does not exist.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The outcome for each shard, in the same order.</returns>
    /// <exception cref="ListedShardException">The call was rejected or timed out.</exception>
    public async Task<IReadOnlyList<AdditionOutcome>> AddAsync(
        IReadOnlyList<NewShard> shards, NewNamespace? create = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(shards);
        var request = new AddShardsRequest { Namespace = space };
        request.Shards.AddRange(shards.Select(shard => shard.ToMessage()));
        if (create is not null)
        {
            request.Create = new NamespaceCreation
            {
                SessionTtlMs = (long)(create.SessionTtl?.TotalMilliseconds ?? 0),
            };
        }
        var response = await CallAsync("add shards", ShardingMethods.AddShards, request, cancellationToken)
            .ConfigureAwait(false);
        return [.. response.Outcomes.Select(outcome => outcome switch
        {
            ShardAdditionOutcome.ShardAdditionAdded => AdditionOutcome.Added,
            ShardAdditionOutcome.ShardAdditionExists => AdditionOutcome.Exists,
            _ => AdditionOutcome.Finished,
        })];
    }

    /// <summary>Reads all shards and their state at one store revision, including finished shards.</summary>
    /// <exception cref="ListedShardException">The call was rejected or timed out.</exception>
    public Task<ShardList> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(new ReadShardsRequest { Namespace = space, All = true }, cancellationToken);

    /// <summary>Reads a shard and its state. Returns null if it never existed or was forgotten.</summary>
    /// <exception cref="ListedShardException">The call was rejected or timed out.</exception>
    public async Task<ShardInfo?> ReadAsync(ShardId shard, CancellationToken cancellationToken = default)
    {
        var list = await ReadAsync(
            new ReadShardsRequest { Namespace = space, Shards = { shard.Value } }, cancellationToken)
            .ConfigureAwait(false);
        return list.Shards.Count > 0 ? list.Shards[0] : null;
    }

    /// <summary>Lists the live instances, in order, as known to the server that responds.</summary>
    /// <exception cref="ListedShardException">The call was rejected or timed out.</exception>
    public async Task<IReadOnlyList<InstanceId>> InstancesAsync(CancellationToken cancellationToken = default) =>
        (await ReadAsync(new ReadShardsRequest { Namespace = space }, cancellationToken).ConfigureAwait(false))
            .Instances;

    /// <summary>Replaces a shard's state, which only its owner may do.</summary>
    /// <param name="owner">The writer's instance and session.</param>
    /// <param name="shard">The shard.</param>
    /// <param name="generation">The generation in which the writer owns it.</param>
    /// <param name="state">At most 16 KiB.</param>
    /// <param name="replaced">The revision of the state to replace, or 0 if there is none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ListedShardException">The call was rejected or timed out. The outcome is unknown.</exception>
    public async Task<StateWrite> WriteStateAsync(
        SessionRef owner,
        ShardId shard,
        Generation generation,
        ReadOnlyMemory<byte> state,
        long replaced,
        CancellationToken cancellationToken = default)
    {
        var request = Request(owner, shard, generation, state, replaced);
        var response = await CallAsync(
            $"write the state of shard {shard}", ShardingMethods.WriteShardState, request, cancellationToken,
            noteUnknownOutcome: () => unanswered[shard] = replaced).ConfigureAwait(false);
        var write = StateWrite.From(response);
        if (write.Outcome == StateWriteOutcome.Changed && !write.Present.Span.SequenceEqual(state.Span))
            return write;
        // What is there instead may be what an attempt wrote whose answer was lost.
        return unanswered.TryRemove(KeyValuePair.Create(shard, replaced)) && write.Outcome == StateWriteOutcome.Changed
            ? write with { Outcome = StateWriteOutcome.Written }
            : write;
    }

    /// <summary>Marks a shard as finished, so that it is no longer assigned. Its name and last state are kept. Its
    /// children, at most 16, are added in the same transaction.</summary>
    /// <exception cref="ListedShardException">The call was rejected or timed out. The outcome is unknown.</exception>
    public async Task<StateWrite> FinishAsync(
        SessionRef owner,
        ShardId shard,
        Generation generation,
        ReadOnlyMemory<byte> state,
        long replaced,
        IReadOnlyList<NewShard> children,
        CancellationToken cancellationToken = default)
    {
        var request = new FinishShardRequest { Last = Request(owner, shard, generation, state, replaced) };
        request.Children.AddRange(children.Select(child => child.ToMessage()));
        var response = await CallAsync($"finish shard {shard}", ShardingMethods.FinishShard, request, cancellationToken)
            .ConfigureAwait(false);
        return StateWrite.From(response);
    }

    /// <summary>Deletes each finished shard whose state has not changed since it was read. Their names can then be
    /// reused.</summary>
    /// <returns>The number of shards deleted.</returns>
    /// <exception cref="ListedShardException">The call was rejected or timed out.</exception>
    public async Task<int> ForgetAsync(IEnumerable<ShardInfo> shards, CancellationToken cancellationToken = default)
    {
        const int MaxPerCall = 60;
        var forgotten = 0;
        foreach (var some in shards.Chunk(MaxPerCall))
        {
            var request = new ForgetShardsRequest { Namespace = space };
            request.Shards.AddRange(some.Select(
                shard => new ForgottenShard { Shard = shard.Shard.Value, StateRevision = shard.StateRevision }));
            var response = await CallAsync("forget shards", ShardingMethods.ForgetShards, request, cancellationToken)
                .ConfigureAwait(false);
            forgotten += response.Forgotten;
        }
        return forgotten;
    }

    private async Task<ShardList> ReadAsync(ReadShardsRequest request, CancellationToken cancellationToken)
    {
        var response = await CallAsync("read shards", ShardingMethods.ReadShards, request, cancellationToken)
            .ConfigureAwait(false);
        return new ShardList(
            new Revision(response.Revision),
            [.. response.Shards.Select(ShardInfo.From)],
            [.. response.Instances.Select(instance => new InstanceId(instance))]);
    }

    private WriteShardStateRequest Request(
        SessionRef owner, ShardId shard, Generation generation, ReadOnlyMemory<byte> state, long replaced) => new()
        {
            Namespace = space,
            Instance = owner.Instance.Value,
            Session = owner.Session.Value,
            Shard = shard.Value,
            Generation = generation.Value,
            State = UnsafeByteOperations.UnsafeWrap(state),
            StateRevision = replaced,
        };

    /// <summary>Tries the servers one after the other, beginning with the one that answered last.</summary>
    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        string what,
        RpcMethod<TRequest, TResponse> method,
        TRequest request,
        CancellationToken cancellationToken,
        Action? noteUnknownOutcome = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        using var late = new SafeTimeout(options.Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        var call = new RpcCallOptions { Timeout = options.ServerTimeout };
        RpcException? last = null;
        for (var attempt = 1; ; attempt++)
        {
            var chosen = rotation.Position;
            try
            {
                return await servers[chosen].UnaryAsync(method, request, call, both.Token).ConfigureAwait(false);
            }
            catch (RpcException failure) when (MayBeTriedAgain(failure.Code))
            {
                noteUnknownOutcome?.Invoke();
                last = failure;
            }
            catch (RpcException refusal)
            {
                throw new ListedShardException($"cannot {what} in namespace {space}: {refusal.Detail}", refusal);
            }
            catch (OperationCanceledException)
            {
                noteUnknownOutcome?.Invoke();
                cancellationToken.ThrowIfCancellationRequested();
                throw Unanswered(what, last);
            }
            await Task.Delay(rotation.MoveOn(chosen, attempt), time, both.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (late.IsCancellationRequested)
                throw Unanswered(what, last);
        }
    }

    private ListedShardException Unanswered(string what, RpcException? last) => new(
        $"could not {what} in namespace {space}: no server succeeded in {options.Timeout.TotalSeconds:0.#} s;"
            + $" last: {last?.Message ?? "no response"}",
        last);

    private static bool MayBeTriedAgain(RpcStatusCode code) => code is RpcStatusCode.Unavailable
        or RpcStatusCode.DeadlineExceeded or RpcStatusCode.Aborted or RpcStatusCode.Cancelled
        or RpcStatusCode.Unknown or RpcStatusCode.Internal;
}
