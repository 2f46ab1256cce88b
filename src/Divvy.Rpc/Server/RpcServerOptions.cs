namespace Divvy.Rpc.Server;

/// <summary>Options for how a server handles calls.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RpcServerOptions
{
    /// <summary>The maximum request size in bytes. A larger request fails the call with
    /// <see cref="RpcStatusCode.ResourceExhausted"/>. Default: 4 MiB, as in every gRPC implementation.</summary>
    public int MaxReceiveMessageSize { get; set; } = 4 * 1024 * 1024;

    /// <summary>Selects the methods that bypass the application's pipeline. Such a call costs a third less than in
    /// ASP.NET Core's gRPC server and passes no middleware, interceptor or trace. Default: none.</summary>
    public Func<RpcHandler, bool> IsDirect { get; set; } = static _ => false;

    /// <summary>A local port at which every call passes the pipeline. Default: none.</summary>
    public int? PortWithoutDirectCalls { get; set; }
}
