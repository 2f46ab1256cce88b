using System.Net;
using Divvy.Access.Roles;
using Divvy.Server.Addresses;

namespace Divvy.Server;

/// <summary>Finds the ports of a server at which anyone on the network can change something. Pure.</summary>
internal static class OpenPorts
{
    /// <summary>One clause for each, for the console and <c>divvy safe</c>.</summary>
    /// <param name="settings">The server's settings.</param>
    /// <param name="anonymous">The roles of callers without a credential.</param>
    /// <param name="hasEtcdAuth">Whether etcd's own authentication is enabled. Called only if it matters, because it
    /// waits for the store's lock.</param>
    /// <param name="hasPeerSecret">Whether Raft's port requires a shared secret.</param>
    public static IEnumerable<string> Find(
        ShardServerOptions settings, IReadOnlyList<Grant> anonymous, Func<bool> hasEtcdAuth, bool hasPeerSecret = false)
    {
        var reachable = settings.Ports.Where(port => IsExposed(port.Address) && port.Tls?.AuthorityPath is null)
            .Select(port => port.Address).ToList();
        var roles = anonymous.Where(grant => CanMakeChanges(grant.Role, settings.Access.StrictRoles)).ToList();
        if (reachable.Count > 0 && roles.Count > 0)
            yield return $"gives {List(roles)} to everybody at {List(reachable)} (replace --anonymous with --users)";
        if (settings.Etcd is not null)
            yield break;
        if (settings.Access.UsersFile is null
            && reachable.FindAll(address => address.Port != settings.OperatorsPort) is [_, ..] etcd
            && !hasEtcdAuth())
            yield return $"lets everybody use etcd's API at {List(etcd)} (set --users or --client-ca)";
        if (settings.OpenNodePort is { } node)
            yield return $"lets everybody join and read all data at {node} (set Divvy:Node:Secret or Divvy:Node:Tls)";
        foreach (var clause in FindOfStore(settings.Store, hasPeerSecret))
            yield return clause;
    }

    /// <summary>The clauses for the ports that know no users.</summary>
    public static IEnumerable<string> FindOfStore(ServerStoreOptions store, bool hasPeerSecret)
    {
        if (!hasPeerSecret && store.PeerListenUrls.Where(IsOpen).Select(url => url.Authority).ToList() is [_, ..] raft)
        {
            yield return $"lets everybody use Raft's port at {List(raft)} (set --peer-secret-file, or use https peer"
                + " URLs with --peer-ca)";
        }
        if (store.Failpoints is { } failpoints && IsExposed(failpoints))
            yield return $"lets everybody set failpoints at {failpoints} (listen on loopback)";
    }

    private static bool CanMakeChanges(AccessRole role, bool isStrict) =>
        role == AccessRole.View ? !isStrict : role != AccessRole.Monitor;

    private static bool IsExposed(ListenAddress address) => !IPAddress.IsLoopback(address.Address);

    private static bool IsOpen(Uri url) => url.Scheme == Uri.UriSchemeHttp && !url.IsLoopback;

    private static string List<T>(IEnumerable<T> items) => string.Join(" and ", items);
}
