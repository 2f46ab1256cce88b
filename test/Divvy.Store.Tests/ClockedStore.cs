using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;

namespace Divvy.Store.Tests;

/// <summary>A store in memory whose time passes when it is told to, as its clients and its own process see it.</summary>
internal sealed class ClockedStore : IAsyncDisposable
{
    private readonly EmbeddedStore store;

    public ClockedStore(EmbeddedStoreOptions options)
    {
        store = new EmbeddedStore(options with { PollInBackground = false, PasswordIterations = 1000 }, Time);
        var (open, own) = (new RpcServices(), new RpcServices());
        store.MapTo(open);
        store.MapInternalTo(own);
        (Client, Own) = (new Api(new InProcessChannel(open)), new Api(new InProcessChannel(own)));
    }

    public ManualTimeProvider Time { get; } = new();

    public Api Client { get; }

    public Api Own { get; }

    public Task<long?> WriteDirectlyAsync(Rpc.Etcd.TxnRequest request) => store.CreateWriter()(request);

    public void Pass(double seconds)
    {
        for (var tenths = Math.Round(seconds * 10); tenths > 0; tenths--)
        {
            Time.Advance(TimeSpan.FromMilliseconds(100));
            store.Poll();
        }
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
