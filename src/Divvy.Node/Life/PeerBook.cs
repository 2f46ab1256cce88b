using Divvy.Node.Clustering;
using Divvy.Node.Discovery;
using Divvy.Rpc.Threading;

namespace Divvy.Node.Life;

/// <summary>What discovery said last. It is asked in a loop of its own, so that a slow one holds nothing up.</summary>
internal sealed class PeerBook(NodeConfig config, INodeDiscovery? discovery, INodeWorld world)
{
    public const int MaxAddresses = 256;

    private static readonly TimeSpan askEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan askMemoryEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan answerWithin = TimeSpan.FromSeconds(15);

    private volatile string[] listed = [];

    public IReadOnlyList<string> Listed => listed;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var port = new Uri(NodeAddress.UrlOf(config.Address)).Port;
        string? problem = null;
        while (discovery is not null)
        {
            using var late = new SafeTimeout(answerWithin, world.Time, world.Logger);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
            try
            {
                (listed, problem) = (Checked(await discovery.FindAsync(limit.Token), port), null);
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                if (problem != failure.SafeMessage())
                    world.Logger.DiscoveryFails(problem = failure.SafeMessage());
            }

            var interval = config.Database is null ? askEvery : askMemoryEvery;
            await PeriodicDelay.WaitAsync(interval, world.Time, cancellationToken);
        }
    }

    // A part of a list would have another majority than the whole.
    private static string[] Checked(IReadOnlyList<string> found, int port) => found.Count > MaxAddresses
        ? throw new FormatException($"it names {found.Count} addresses; the limit is {MaxAddresses}")
        : [.. found.Select(text => NodeAddress.Read(text, port)
            ?? throw new FormatException($"'{text}' is not an address: {NodeAddress.Forms}")).Distinct()];
}
