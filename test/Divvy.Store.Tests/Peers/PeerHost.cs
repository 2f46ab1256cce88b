using Divvy.Consensus.Raft;
using Divvy.Store.Metrics;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Divvy.TestKit;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Tests.Peers;

/// <summary>A transport on loopback with everything it talks to written down.</summary>
internal sealed class PeerHost : IAsyncDisposable
{
    public const ulong Cluster = 0xC1;

    private readonly TempDirectory folder = new("peers");

    public PeerHost(
        ulong id,
        Func<PeerTransportOptions, PeerTransportOptions>? configure = null,
        TimeProvider? time = null,
        int port = 0,
        string scheme = "http")
    {
        var options = new PeerTransportOptions
        {
            Self = new NodeId(id),
            ClusterId = Cluster,
            Name = $"m{id}",
            ListenUrls = [new Uri($"{scheme}://127.0.0.1:{port}")],
            SnapshotFolder = folder.Path,
            DeadAfter = TimeSpan.FromSeconds(20),
        };
        options = configure?.Invoke(options) ?? options;
        Id = options.Self;
        Name = options.Name;
        Transport = new PeerTransport(options, Log.CreateLogger<PeerTransport>(), time, Observer);
        Transport.Start(Receiver);
    }

    public RecordingReceiver Receiver { get; } = new();

    public RecordingObserver Observer { get; } = new();

    public CollectedLog Log { get; } = new();

    public PeerTransport Transport { get; }

    public NodeId Id { get; }

    public string Name { get; }

    public PeerCounters CountersOf(PeerHost other) => Transport.Counters[other.Id];

    public PeerAddress Address => AddressAt(Transport.ListenUrls[0]);

    public string Folder => folder.Path;

    public PeerAddress AddressAt(Uri url) => new(Id, Name, [url]);

    public async ValueTask DisposeAsync()
    {
        await Transport.DisposeAsync();
        folder.Dispose();
    }
}
