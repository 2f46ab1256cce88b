using Divvy.Store.Peers;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Peers;

/// <summary>A base for tests that need two connected transports, which it disposes of after the test.</summary>
public abstract class PeerPairs : IAsyncLifetime
{
    private readonly DisposableGroup hosts = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => hosts.DisposeAsync().AsTask();

    private protected async Task<(PeerHost First, PeerHost Second)> PairAsync(
        Func<PeerTransportOptions, PeerTransportOptions>? configure = null, TimeProvider? time = null)
    {
        var first = hosts.Own(new PeerHost(1, configure, time));
        var second = hosts.Own(new PeerHost(2, configure, time));
        first.Transport.SetPeers([second.Address]);
        second.Transport.SetPeers([first.Address]);
        await first.Observer.NextConnectedAsync();
        await second.Observer.NextConnectedAsync();
        return (first, second);
    }
}
