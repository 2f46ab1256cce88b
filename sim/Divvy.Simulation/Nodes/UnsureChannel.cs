using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Sharding;
using Divvy.Simulation.World;
using Google.Protobuf;

namespace Divvy.Simulation.Nodes;

/// <summary>Fails some writes of values and shapes, and delivers them all the same, at once or much later: what the way to a
/// server on another machine does.</summary>
internal sealed class UnsureChannel(IRpcChannel inner, SimProcess process, SimRandom random) : IRpcChannel, ILocalChannel
{
    /// <summary>Has the member's table, and no handler, so that all calls pass through this channel.</summary>
    public RpcServices Local => field ??= new()
    {
        FindTable = space => (inner as ILocalChannel)?.Local?.FindTable?.Invoke(space),
        WriteTable = WriteTableAsync,
    };

    public string Target => inner.Target;

    public Func<bool> Rejects { get; init; } = () => false;

    public Action<RunList>? ListSent { get; init; }

    /// <summary>Sends a write from a process; <paramref name="taken"/> is called if the store takes it.</summary>
    public static async Task SendAsync(IRpcChannel channel, WriteValuesRequest write, Action? taken = null)
    {
        try
        {
            if (!(await channel.UnaryAsync(ValueMethods.Write, write)).Fenced)
                taken?.Invoke();
        }
        catch (RpcException)
        {
            // Nobody waits for it.
        }
    }

    public RpcCall<TRequest, TResponse> Open<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, RpcCallOptions? options, CancellationToken cancellationToken)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() => inner.Open(method, options, cancellationToken);

    public ValueTask<RpcCall<TRequest, TResponse>> OpenAsync<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        if (request is SyncCrashesRequest { Runs: { } runs })
            ListSent?.Invoke(runs);
        if (request is WriteValuesRequest { Changes.Count: > 0 } && Rejects())
            return RejectAsync<RpcCall<TRequest, TResponse>>();
        if (request is SyncShapesRequest { Swap: not null } swap && random.Chance(0.2))
        {
            process.Schedule(random.Exponential(TimeSpan.FromSeconds(random.Pick([0.001, 2]))), () => _ = SendAsync(swap));
            throw new RpcException(RpcStatusCode.Unavailable, "the connection broke");
        }
        if (request is not WriteValuesRequest write || !random.Chance(0.05))
            return inner.OpenAsync(method, request, options, cancellationToken);
        process.Schedule(random.Exponential(TimeSpan.FromSeconds(random.Pick([0.01, 2]))), () => _ = SendAsync(inner, write));
        throw new RpcException(RpcStatusCode.Unavailable, "the connection broke");
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    /// <summary>Declines half of the batches, which then come as requests.</summary>
    private ValueTask<bool> WriteTableAsync(TableBatch batch)
    {
        if ((inner as ILocalChannel)?.Local?.WriteTable is not { } write || random.Chance(0.5) || Rejects())
            return new(false);
        if (!random.Chance(0.05))
            return write(batch);
        process.Schedule(random.Exponential(TimeSpan.FromSeconds(random.Pick([0.01, 2]))), () => _ = WriteLateAsync());
        throw new RpcException(RpcStatusCode.Unavailable, "the proposal timed out");

        async Task WriteLateAsync() => await ((Task)write(batch).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SendAsync(SyncShapesRequest swap)
    {
        try
        {
            await inner.UnaryAsync(ValueMethods.SyncShapes, swap);
        }
        catch (RpcException)
        {
            // Nobody waits for it.
        }
    }

    private async ValueTask<T> RejectAsync<T>()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(5), process.Clock);
        throw new RpcException(RpcStatusCode.ResourceExhausted, "database space exceeded");
    }
}
