using Divvy.Rpc;
using Divvy.Rpc.Client;

namespace Divvy.Client.Servers;

/// <summary>The channels to a cluster's servers. Connections are multiplexed and any server can carry any session or
/// routing stream, so hosts and routers in a process share them. Disposing cancels their calls. Thread-safe.</summary>
public sealed class ServerChannels : IAsyncDisposable
{
    /// <summary>A routing table is one message, with 70 to 500 bytes for each of up to a million shards.</summary>
    private const int MaxMessageBytes = 512 << 20;

    private readonly IReadOnlyList<IRpcChannel> channels;

    /// <param name="channels">At least one; disposed with this object.</param>
    /// <exception cref="ArgumentException">The list is empty.</exception>
    public ServerChannels(IReadOnlyList<IRpcChannel> channels)
    {
        ArgumentNullException.ThrowIfNull(channels);
        if (channels.Count == 0)
            throw new ArgumentException("at least one server is needed", nameof(channels));
        this.channels = channels;
    }

    public int Count => channels.Count;

    public IRpcChannel this[int index] => channels[index];

    /// <summary>Creates HTTP/2 channels that connect on first use.</summary>
    /// <param name="servers">Base addresses such as <c>http://127.0.0.1:2379</c>; at least one.</param>
    /// <param name="options">TLS, limits and timeouts. Null uses the defaults and the credentials from
    /// <see cref="ServerCredentials.OrVariables"/>.</param>
    public static ServerChannels Connect(IEnumerable<Uri> servers, HttpChannelOptions? options = null)
    {
        options ??= new() { Credentials = new ServerCredentials().OrVariables() };
        options = options.WithDefaultReceiveLimit(MaxMessageBytes);
        return new([.. servers.Select(server => new HttpChannel(server, options))]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in channels)
            await channel.DisposeAsync().ConfigureAwait(false);
    }
}
