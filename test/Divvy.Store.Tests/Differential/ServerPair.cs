using Divvy.Rpc.Client;
using Divvy.Store.Peers;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;

namespace Divvy.Store.Tests.Differential;

/// <summary>A fresh durable store and a fresh etcd, each behind a port, that are asked the same.</summary>
internal sealed class ServerPair : IAsyncDisposable
{
    private const int Shown = 400;
    private const string CheapHashes = "--bcrypt-cost=4";

    private readonly SortedDictionary<string, int> outcomes = new(StringComparer.Ordinal);
    private readonly EmbeddedStoreOptions options;
    private readonly TempDirectory folder;
    private readonly StoreHost store;
    private readonly EtcdProcess etcd;
    private readonly HttpChannel storeChannel;
    private readonly HttpChannel etcdChannel;
    private readonly Peer left;
    private readonly Peer right;

    private ServerPair(TempDirectory folder, EmbeddedStoreOptions options, StoreHost store, EtcdProcess etcd)
    {
        (this.folder, this.options, this.store, this.etcd) = (folder, options, store, etcd);
        storeChannel = new HttpChannel(store.Address);
        etcdChannel = new HttpChannel(new Uri(etcd.Endpoint));
        (left, right) = (new Peer(storeChannel), new Peer(etcdChannel));
    }

    /// <summary>The revision after the last request.</summary>
    public long Revision => right.Revision;

    /// <summary>How often etcd gave each refusal, or none.</summary>
    public IReadOnlyDictionary<string, int> Outcomes => outcomes;

    /// <param name="electionMs">The election timeout, from which the shortest lease follows.</param>
    public static async Task<ServerPair> StartAsync(int electionMs)
    {
        var folder = new TempDirectory();
        var options = NewMember(folder.File("first")) with { ElectionTimeout = TimeSpan.FromMilliseconds(electionMs) };
        var store = await StoreHost.StartAsync(options);
        var etcd = await EtcdProcess.StartNewAsync(new() { Arguments = [$"--election-timeout={electionMs}", CheapHashes] });
        return new ServerPair(folder, options, store, etcd);
    }

    /// <summary>Null when both answer alike.</summary>
    public Task<string?> FindDifferenceAsync(Step step) => CompareAsync($"{step}", peer => peer.AnswerAsync(step));

    /// <summary>The same for the end of the shortest lease.</summary>
    public Task<string?> OutliveLeaseAsync() => CompareAsync("the end of a lease", peer => peer.OutliveLeaseAsync());

    /// <summary>Takes both leaders away by adding a member that is not there, and asks all at once; then starts that
    /// member, and compares what is stored. The pair is of no use afterwards.</summary>
    public async Task<IEnumerable<string>> FindDifferencesWithoutLeaderAsync(IEnumerable<Step> steps)
    {
        var member = NewMember(folder.File("second")) with { Name = "second" };
        await using var secondEtcd = EtcdProcess.Create(new() { Arguments = [CheapHashes] });
        await Task.WhenAll(left.LoseLeaderAsync(member.AdvertisePeerUrls[0]), right.LoseLeaderAsync(secondEtcd.PeerUrl));
        var found = await Task.WhenAll(steps.Select(FindDifferenceAsync));
        var cluster = await JoinedCluster.AskAsync(options.Peers!.ListenUrls, member.Peers!.ListenUrls, null, default);
        await using var secondStore = await StoreHost.StartAsync(member with { Join = cluster });
        await secondEtcd.JoinAsync(etcd);
        return found.Append(await CompareAsync("all keys afterwards", peer => peer.ReadAllAsync())).OfType<string>();
    }

    public async ValueTask DisposeAsync()
    {
        await left.DisposeAsync();
        await right.DisposeAsync();
        await storeChannel.DisposeAsync();
        await etcdChannel.DisposeAsync();
        await store.DisposeAsync();
        await etcd.DisposeAsync();
        folder.Dispose();
    }

    private static EmbeddedStoreOptions NewMember(string folder)
    {
        var url = $"http://127.0.0.1:{FreePort.Probe()}";
        return StoreHost.LikeEtcd with
        {
            DataDirectory = folder,
            AdvertisePeerUrls = [url],
            Peers = new PeerOptions { ListenUrls = [new Uri(url)] },
            Wal = new() { SegmentSize = 1 << 20 },
            // Small enough that snapshots are written and the log is cut while requests come.
            SnapshotBytes = 1 << 18,
        };
    }

    private async Task<string?> CompareAsync(string what, Func<Peer, Task<string>> ask)
    {
        var answers = await Task.WhenAll(ask(left), ask(right));
        var (actual, expected) = (answers[0], answers[1]);
        // etcd 3.4 has no code for it.
        expected = expected.Replace("Unknown: context deadline", "DeadlineExceeded: context deadline");
        var outcome = expected is [>= 'A' and <= 'Z', ..] ? expected : "OK";
        lock (outcomes)
            outcomes[outcome] = outcomes.GetValueOrDefault(outcome) + 1;
        if (actual == expected)
            return null;
        var same = actual.Zip(expected).TakeWhile(pair => pair.First == pair.Second).Count();
        return $"{what}\nthe store says\n  {Around(actual, same)}\netcd says\n  {Around(expected, same)}";
    }

    /// <summary>What a watch heard is long: only where the texts part is shown.</summary>
    private static string Around(string text, int position)
    {
        var start = Math.Max(0, position - Shown);
        return text[start..Math.Min(text.Length, position + Shown)];
    }
}
