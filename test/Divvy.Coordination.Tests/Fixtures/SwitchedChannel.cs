using Divvy.Rpc;
using Divvy.Rpc.InProcess;

namespace Divvy.Coordination.Tests.Fixtures;

/// <summary>An address at which another process can take the place of the first.</summary>
internal sealed class SwitchedChannel(RpcServices services) : IRpcChannel
{
    private InProcessChannel inner = new(services);

    public string Target => inner.Target;

    /// <summary>Breaks the open calls, and sends later ones to other services.</summary>
    public ValueTask SwitchAsync(RpcServices next) => Interlocked.Exchange(ref inner, new(next)).DisposeAsync();

    public RpcCall<TRequest, TResponse> Open<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, RpcCallOptions? options, CancellationToken cancellationToken)
        where TRequest : class, Google.Protobuf.IMessage<TRequest>, new()
        where TResponse : class, Google.Protobuf.IMessage<TResponse>, new() =>
        Volatile.Read(ref inner).Open(method, options, cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
