namespace Divvy.Rpc.Server;

/// <summary>How a server answers calls.</summary>
public sealed class RpcServerOptions
{
    /// <summary>Largest request in bytes; a larger one ends its call with
    /// <see cref="RpcStatusCode.ResourceExhausted"/>. Default 4 MiB, as in every gRPC implementation.</summary>
    public int MaxReceiveMessageSize { get; set; } = 4 * 1024 * 1024;

    /// <summary>Which methods are answered before the application's pipeline, where a call costs a third less
    /// than in ASP.NET Core's gRPC server and passes no middleware, interceptor or trace. Default: none.</summary>
    public Func<RpcHandler, bool> IsDirect { get; set; } = static _ => false;

    /// <summary>A local port at which every call passes the pipeline. Default: none.</summary>
    public int? PortWithoutDirectCalls { get; set; }
}
