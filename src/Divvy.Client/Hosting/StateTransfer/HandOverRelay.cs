using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Hosting.StateTransfer;

/// <summary>Passes a shard's state through the servers, for a next owner that has no address. Thread-safe.</summary>
internal sealed class HandOverRelay(ShardHostOptions options, ServerChannels servers, TimeProvider time)
{
    /// <summary>The server that responded last.</summary>
    private volatile int preferred;

    /// <summary>Null: the servers have it. Otherwise why not; the move goes on without it.</summary>
    public async ValueTask<string?> SendAsync(ShardId shard, Revision yielding, SessionRef next, HandOver handOver)
    {
        var size = handOver.State.Length;
        if (size > options.MaxHandOverBytes)
            return $"it has {size} bytes and MaxHandOverBytes is {options.MaxHandOverBytes}";
        if (size > ValueMethods.MaxTransferBytes)
        {
            return $"it has {size} bytes, and an instance with TakesRequests=false can receive"
                + $" {ValueMethods.MaxTransferBytes}. Keep the state in a ShardStore, or give the instances a port";
        }

        var request = new PutTransferRequest
        {
            Namespace = options.Namespace,
            Shard = shard.Value,
            Revision = yielding.Value,
            NextSession = next.Session.Value,
            State = ByteString.CopyFrom(handOver.State.Span),
        };
        var (_, failure) = await CallAsync(ValueMethods.PutTransfer, request).ConfigureAwait(false);
        return failure;
    }

    /// <summary>Returns the state that was sent under this revision, or why it is missing. The servers return a state
    /// only once, so the caller must keep it.</summary>
    public async ValueTask<(HandOver? State, string? Failure)> TakeAsync(ShardId shard, Revision yielding)
    {
        var request = new TakeTransferRequest
        {
            Namespace = options.Namespace,
            Shard = shard.Value,
            Revision = yielding.Value,
        };
        var (response, failure) = await CallAsync(ValueMethods.TakeTransfer, request).ConfigureAwait(false);
        return response is { IsFound: true }
            ? (new HandOver(response.State.Memory), null)
            : (null, failure ?? "the servers no longer have it");
    }

    /// <summary>Tries each server once, within <see cref="ShardHostOptions.HandOverTimeout"/> in all.</summary>
    private async Task<(TResponse? Response, string? Failure)> CallAsync<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var first = preferred;
        var limit = options.HandOverTimeout / servers.Count;
        string? reason = null;
        for (var tried = 0; tried < servers.Count; tried++)
        {
            var index = (first + tried) % servers.Count;
            using var late = new SafeTimeout(limit, time);
            try
            {
                var response = await servers[index].UnaryAsync(method, request, null, late.Token).ConfigureAwait(false);
                preferred = index;
                return (response, null);
            }
            catch (RpcException failure) when (failure.Code == RpcStatusCode.Unimplemented)
            {
                reason ??= "the servers are too old to pass state to an instance with TakesRequests=false";
            }
            catch (RpcException failure)
            {
                reason = failure.SafeMessage();
            }
            catch (OperationCanceledException)
            {
                reason = $"no response from {servers[index].Target} within {limit.TotalSeconds:0.#} s";
            }
        }

        return (null, reason);
    }
}
