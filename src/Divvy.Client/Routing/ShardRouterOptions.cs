using Divvy.Rpc.Client;

namespace Divvy.Client.Routing;

/// <summary>Options for a <see cref="ShardRouter"/>.</summary>
public sealed class ShardRouterOptions
{
    /// <summary>The namespace to route to. Set by <c>AddShardRouter</c>.</summary>
    public string Namespace { get; set; } = "";

    /// <summary>The addresses of the Divvy servers. If one fails, the next is tried.</summary>
    public IList<Uri> Servers { get; set; } = [];

    /// <summary>The token and certificates for connecting to the servers. Unset values come from environment variables
    /// such as <c>DIVVY_TOKEN</c>.</summary>
    public ServerCredentials Credentials { get; set; } = new();

    /// <summary>The initial reconnect delay after all servers fail. It doubles up to <see cref="ReconnectMax"/>.
    /// Default: 50 ms.</summary>
    public TimeSpan ReconnectMin { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum reconnect delay. Default: 1 second.</summary>
    public TimeSpan ReconnectMax { get; set; } = TimeSpan.FromSeconds(1);
}
