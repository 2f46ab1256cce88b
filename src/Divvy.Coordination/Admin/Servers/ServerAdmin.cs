using Divvy.Client.Etcd;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Servers;

namespace Divvy.Coordination.Admin;

/// <summary>Reports this server's identity, and what keeps it from being ready.</summary>
internal sealed class ServerAdmin(AdminServices services)
{
    /// <summary>How long a readiness check waits for the store.</summary>
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>When a readiness check first found each namespace without a controller.</summary>
    private volatile Dictionary<string, long> leaderlessSince = [];

    public ServerView View()
    {
        var snapshot = services.Mirror.Current;
        var led = services.Controllers.Led.ToHashSet(StringComparer.Ordinal);
        return new ServerView
        {
            Id = services.Options.ServerId,
            Version = ServerVersion.Current,
            Store = services.Store.Endpoints,
            Revision = snapshot.Revision.Value,
            Sessions = services.Sessions.Count,
            Routers = services.Routers.Count,
            Namespaces =
            [
                .. snapshot.Names.Select(
                    name => new ServerNamespaceView(name, snapshot.Get(name).Leader, led.Contains(name))),
            ],
        };
    }

    /// <summary>What keeps the server from its work, one sentence each; empty: nothing.</summary>
    public async Task<IReadOnlyList<string>> MissingAsync(CancellationToken cancellationToken)
    {
        var missing = new List<string>();
        if (!services.Mirror.IsSynced)
            missing.Add("the store was not read yet");
        if (services.Mirror.StoreWentBack)
            missing.Add(StoreMirror.WentBackCause);
        if (services.Conflict is { } conflict)
            missing.Add(conflict);
        using var limit = new CancellationTokenSource(ProbeTimeout, services.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            var options = new GetOptions { Limit = 1, KeysOnly = true };
            await services.Store.GetAsync(EtcdRange.Key(services.Layout.RangeStart), options, both.Token)
                .ConfigureAwait(false);
        }
        catch (EtcdException failure)
        {
            missing.Add(
                $"the store at {string.Join(", ", services.Store.Endpoints)} does not respond: {failure.Message}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            missing.Add(
                $"the store at {string.Join(", ", services.Store.Endpoints)} did not complete a linearizable read"
                    + $" within {ProbeTimeout.TotalSeconds:0.#} s");
        }
        missing.AddRange(FindLeaderless());
        return missing;
    }

    /// <summary>An election that takes less than the controller's TTL is ordinary.</summary>
    private List<string> FindLeaderless()
    {
        var (snapshot, before, now) = (services.Mirror.Current, leaderlessSince, services.Time.GetTimestamp());
        var found = snapshot.Names.Where(name => snapshot.Get(name).Leader is null)
            .ToDictionary(name => name, name => before.GetValueOrDefault(name, now));
        leaderlessSince = found;
        return
        [
            .. from one in found
               where services.Time.GetElapsedTime(one.Value, now) >= services.Options.ControllerTtl
               let blocker = snapshot.Get(one.Key).ForeignCandidates.Keys.FirstOrDefault()
               select $"namespace {one.Key} has no controller"
                   + (blocker is null ? "" : $": no server wrote {services.Layout.Election(one.Key)}/{blocker}"),
        ];
    }
}
