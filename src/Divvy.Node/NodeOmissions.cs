using Divvy.Rpc;

namespace Divvy.Node;

/// <summary>Compares a node's settings with docs/start/production.md. Pure.</summary>
internal static class NodeOmissions
{
    public static IEnumerable<string> Of(ShardNodeOptions options, NodeSettings settings)
    {
        // The database then has its secret and its data.
        var isDiskless = settings.Database is not null;
        if (!isDiskless && options is { Tls: null, Secret: null, SecretFile: null })
            yield return Omissions.NoSecret;
        if (!isDiskless && !options.Memberless && string.IsNullOrWhiteSpace(options.DataDirectory))
            yield return Omissions.NoDataDirectory;
        if (settings.Admin is not null && string.IsNullOrWhiteSpace(options.Access.UsersFile))
            yield return Omissions.NoUsers;
        if (!options.Access.StrictRoles)
            yield return Omissions.LooseRoles;
    }
}
