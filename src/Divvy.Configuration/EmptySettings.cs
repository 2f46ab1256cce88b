using Microsoft.Extensions.Configuration;

namespace Divvy.Configuration;

/// <summary>Finds the settings that choose a store, a cluster, a secret or an engine, and are present but empty (D11 in
/// docs/design/database.md). That is what a missing secret leaves behind.</summary>
internal static class EmptySettings
{
    private static readonly string[] tls = ["AuthorityPath", "CertificatePath", "KeyPath"];
    private static readonly string[] credentials = ["Token", "TokenFile", .. tls];

    /// <summary>The keys in each section.</summary>
    private static readonly Dictionary<string, string[]> choices = new()
    {
        ["Divvy"] = ["Servers", .. Under("Credentials", credentials)],
        ["Divvy:Consumer"] =
        [
            "LeaseStore", "Kinesis:Endpoint", "Kinesis:Region", "Table:Endpoint", "Table:Region", "Distributor:Servers",
            .. Under("Distributor", credentials),
        ],
        ["Divvy:Node"] =
        [
            "Peers", "DataDirectory", "Diskless", "Secret", "SecretFile", "Access:UsersFile",
            .. Under("Tls", tls), .. Under("AdminTls", tls),
        ],
        ["Divvy:Server"] =
        [
            "Etcd", "Prefix", "EtcdUser", "EtcdPassword", "EtcdPasswordFile", "Access:UsersFile",
            .. Under("Store", ["DataDirectory", "Peers", "Join", "ClusterToken", "PeerSecretFile"]),
            .. Under("EtcdCredentials", tls), .. Under("Tls", tls), .. Under("HttpTls", tls),
            .. Under("Store:PeerTls", ["TrustedAuthorityPath", "CertificatePath", "KeyPath"]),
        ],
        // The store checks its connection string itself, also one that code has set.
        ["Divvy:Store"] = ["ClusterName", "Schema"],
    };

    /// <summary>The paths of the empty ones in a section.</summary>
    public static IEnumerable<string> Find(IConfiguration configuration, string section) =>
        Under(section, choices.GetValueOrDefault(section, []))
            .Where(path => configuration[path] is { } text && string.IsNullOrWhiteSpace(text));

    private static IEnumerable<string> Under(string parent, string[] keys) => keys.Select(key => $"{parent}:{key}");
}
