using Google.Protobuf;
using Grpc.Core;

namespace Divvy.Rpc;

/// <summary>One method of a service: its path and the messages it carries. The same object serves the client, which
/// opens calls on it, and the server, which binds a handler to it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RpcMethod<TRequest, TResponse>
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage<TResponse>, new()
{
    public RpcMethod(string service, string name)
    {
        Service = service;
        Name = name;
        Path = $"/{service}/{name}";
        Wire = WireMethod.Create(service, name, RequestParser, ResponseParser);
    }

    /// <summary>Full service name, for example <c>etcdserverpb.KV</c>.</summary>
    public string Service { get; }

    public string Name { get; }

    /// <summary>The <c>:path</c> of the call.</summary>
    public string Path { get; }

    public MessageParser<TRequest> RequestParser { get; } = new(static () => new TRequest());

    public MessageParser<TResponse> ResponseParser { get; } = new(static () => new TResponse());

    /// <summary>The method as the gRPC libraries know it.</summary>
    internal Method<TRequest, TResponse> Wire { get; }

    public override string ToString() => Path;
}
