using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>Asks one server after the other about values, until the answer is certain. Thread-safe.</summary>
internal sealed class ValueClient(ServerChannels servers, TimeProvider time)
{
    private static readonly RpcCallOptions attempt = new() { Timeout = TimeSpan.FromSeconds(3) };
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(50);

    private readonly ServerRotation rotation = new(servers, _ => pause);
    private long sequence;

    /// <summary>Reads what is stored of a shard.</summary>
    public async Task LoadAsync(ShardContext shard, ShardValues into, CancellationToken cancellationToken)
    {
        // On a busy machine even the first page may outlast a short timeout.
        shard.ReportProgress();
        // A shard may come back in the same generation, with a write of its last stay still under way. This one
        // overtakes it, so that it cannot land behind the reading (R27).
        await WriteAsync(shard, [], cancellationToken).ConfigureAwait(false);
        var (from, count) = ("", 0L);
        do
        {
            var request = new ReadValuesRequest
            {
                Namespace = shard.Namespace,
                FirstHash = shard.Range.Start,
                LastHash = shard.Range.Last,
                From = from,
            };
            var (page, _) = await CallAsync(ValueMethods.Read, request, false, cancellationToken).ConfigureAwait(false);
            foreach (var one in page.Values)
                into.Store(new StateKey(one.Key, one.Name), new StoredValue(one.Value.ToByteArray(), one.ExpiresMs));
            count += page.Values.Count;
            // A shard of one page loads at once, and the servers need not hear of it.
            if (from.Length > 0 || page.Next.Length > 0)
                shard.ReportProgress($"{count} values read");
            from = page.Next;
        }
        while (from.Length > 0);
    }

    /// <summary>Stores changes. One call at a time for a shard.</summary>
    /// <exception cref="ShardStoreException">The store has refused them.</exception>
    public async Task WriteAsync(
        ShardContext shard, Dictionary<StateKey, StoredValue?> changes, CancellationToken cancellationToken)
    {
        var request = new WriteValuesRequest
        {
            Namespace = shard.Namespace,
            Shard = shard.Shard.Value,
            Generation = shard.Generation.Value,
            Sequence = Interlocked.Increment(ref sequence),
        };
        foreach (var (key, value) in changes)
        {
            var change = new KeyedValue { Key = key.Key, Name = key.Name };
            if (value is not null)
                (change.Value, change.ExpiresMs) = (UnsafeByteOperations.UnsafeWrap(value.Bytes), value.ExpiresMs);
            request.Changes.Add(change);
        }

        var (answer, isInDoubt) = await CallAsync(ValueMethods.Write, request, changes.Count > 0, cancellationToken)
            .ConfigureAwait(false);
        if (answer.Fenced)
        {
            throw new ShardStoreException(
                isInDoubt ? ShardStoreFailure.OutcomeUnknown : ShardStoreFailure.NotOwner,
                $"The store rejects writes of {shard}: the shard has a later owner.");
        }
    }

    /// <summary>Once a try that changes something is in doubt, a refusal of the next settles nothing: the first may
    /// still land.</summary>
    private async Task<(TResponse Answer, bool IsInDoubt)> CallAsync<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, TRequest request, bool changes, CancellationToken cancellationToken)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var isInDoubt = false;
        for (var tries = 1; ; tries++)
        {
            // After the sequence was drawn: a stay that has ended sends nothing above the first write of the next.
            cancellationToken.ThrowIfCancellationRequested();
            var at = rotation.Position;
            try
            {
                var call = servers[at].UnaryAsync(method, request, attempt, cancellationToken);
                return (await call.ConfigureAwait(false), isInDoubt);
            }
            catch (RpcException failure)
            {
                var refusal = RefusalOf(failure);
                if (refusal is not null && !isInDoubt && tries >= servers.Count)
                    throw refusal;
                isInDoubt |= changes && refusal is null && !failure.NeverSent;
            }

            await Task.Delay(rotation.MoveOn(at, tries), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static ShardStoreException? RefusalOf(RpcException failure) => failure.Code switch
    {
        RpcStatusCode.ResourceExhausted when failure.Detail.Contains("space exceeded", StringComparison.Ordinal) =>
            new(ShardStoreFailure.Full, failure.Detail),
        RpcStatusCode.Unimplemented => new(ShardStoreFailure.Refused, "The servers cannot store values: upgrade them."),
        RpcStatusCode.InvalidArgument or RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated
            or RpcStatusCode.DataLoss => new(ShardStoreFailure.Refused, failure.Detail),
        _ => null,
    };
}
