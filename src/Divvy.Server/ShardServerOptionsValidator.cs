using Divvy.Configuration;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.Core.Keys;
using Divvy.Rpc.Client;
using Divvy.Rpc.Tls;
using Divvy.Store;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>Checks how the options of a server go together. A combination that cannot work is an error. An option
/// without effect gets a warning, because released programs may set it.</summary>
internal static class ShardServerOptionsValidator
{
    /// <exception cref="ShardServerException">The options contradict each other, or a file cannot be read.</exception>
    public static void Check(ShardServerOptions options, ILogger logger)
    {
        if (options.Etcd is null)
            CheckJoin(options.Store);
        else
            CheckLogin(options);
        SettingsReporter.Warn(logger, FindIgnoredOfPorts(options));
        SettingsReporter.Warn(logger, FindIgnoredOfNamespace(options));
        SettingsReporter.Warn(
            logger, options.Etcd is null ? FindIgnoredWithoutEtcd(options) : FindIgnoredWithEtcd(options));
    }

    private static void CheckJoin(ServerStoreOptions store)
    {
        if (store.Join is null)
            return;
        Require(store.DataDirectory is not null, "Store:Join needs Store:DataDirectory", nameof(store.DataDirectory));
        // Join is not used again once the member has joined.
        Require(
            store.PeerUrls is not null || EmbeddedStore.HoldsMember(store.DataDirectory!),
            "Store:Join needs Store:PeerUrls: the URLs that this member was added with",
            nameof(store.PeerUrls));
    }

    private static void CheckLogin(ShardServerOptions options)
    {
        const string Password = nameof(options.EtcdPassword);
        const string File = nameof(options.EtcdPasswordFile);
        var hasUser = IsSet(options.EtcdUser);
        var hasPassword = IsSet(options.EtcdPassword);
        var hasFile = IsSet(options.EtcdPasswordFile);
        Require(!hasPassword || !hasFile, $"set only one of {Password} and {File}", Password, File);
        Require(!hasUser || hasPassword || hasFile, $"EtcdUser needs {Password} or {File}", Password, File);
        Require(hasUser || !(hasPassword || hasFile), "the password for etcd needs EtcdUser", nameof(options.EtcdUser));
        try
        {
            if (hasFile)
                SmallFile.ReadText(options.EtcdPasswordFile!);
        }
        catch (InvalidOperationException failure)
        {
            throw new ShardServerException(ServerProblem.NotFound, failure.Message, failure, File);
        }
    }

    private static IEnumerable<IgnoredSetting> FindIgnoredOfPorts(ShardServerOptions options)
    {
        var defaults = new ShardServerOptions();
        const string NoPort = "HasHttp=false (--no-http) closes that port.";
        if (!options.HasHttp && options.HttpTls is not null)
            yield return new("HttpTls (--http-cert)", NoPort);
        if (!options.HasHttp && options.Http != defaults.Http)
            yield return new("Http", NoPort);
        const string NoPings = "pings are disabled if either the interval or the timeout is 0.";
        var interval = options.Connections.KeepAliveInterval;
        var timeout = options.Connections.KeepAliveTimeout;
        if (interval <= TimeSpan.Zero && timeout > TimeSpan.Zero && timeout != defaults.Connections.KeepAliveTimeout)
            yield return new("Connections:KeepAliveTimeout (--grpc-keepalive-timeout)", NoPings);
        if (timeout <= TimeSpan.Zero && interval > TimeSpan.Zero && interval != defaults.Connections.KeepAliveInterval)
            yield return new("Connections:KeepAliveInterval (--grpc-keepalive-interval)", NoPings);
    }

    private static IEnumerable<IgnoredSetting> FindIgnoredOfNamespace(ShardServerOptions options)
    {
        var config = options.NamespaceConfig;
        if (options.Namespace is null)
        {
            if (config != new NamespaceConfig())
                yield return new("NamespaceConfig", "it describes a namespace to create. Set Namespace.");
            yield break;
        }

        const string NoRanges = "shards split and merge by load only with Layout=Ranges.";
        if (config is { Layout: not NamespaceLayout.Ranges, SplitAt: > 0 })
            yield return new("NamespaceConfig:SplitAt", NoRanges);
        if (config is { Layout: not NamespaceLayout.Ranges, MergeAfterMs: not null })
            yield return new("NamespaceConfig:MergeAfterMs", NoRanges);
        if (config is { ReadReplicas: > 0, Mode: not OwnershipMode.Affinity })
            yield return new("NamespaceConfig:ReadReplicas", "standbys serve reads only with Mode=Affinity.");
        else if (config.ReadReplicas > config.Standbys)
            yield return new("NamespaceConfig:ReadReplicas", $"replicas are among the {config.Standbys} Standbys.");
    }

    private static IEnumerable<IgnoredSetting> FindIgnoredWithEtcd(ShardServerOptions options)
    {
        var endpoints = options.Etcd!.Servers;
        if (endpoints.Any(endpoint => endpoint.UserInfo.Length > 0))
            yield return new("The user in the URL of Etcd", "set EtcdUser, and EtcdPassword or EtcdPasswordFile.");
        if (HasCertificates(options.EtcdCredentials) && endpoints.All(endpoint => endpoint.Scheme == Uri.UriSchemeHttp))
        {
            yield return new(
                "EtcdCredentials (--etcd-cacert, --etcd-cert)",
                "no endpoint of etcd begins with https://, so the connections have no TLS.");
        }

        var defaults = new ServerStoreOptions();
        foreach (var property in typeof(ServerStoreOptions).GetProperties())
        {
            var value = property.GetValue(options.Store);
            if (value is not System.Collections.ICollection { Count: 0 } && !Equals(value, property.GetValue(defaults)))
                yield return new($"Store:{property.Name}", "it applies to the embedded store, and Etcd is set.");
        }
    }

    private static IEnumerable<IgnoredSetting> FindIgnoredWithoutEtcd(ShardServerOptions options)
    {
        const string NoEtcd = "the server uses its embedded store. Set Etcd (--etcd).";
        if (IsSet(options.EtcdUser) || IsSet(options.EtcdPassword) || IsSet(options.EtcdPasswordFile))
            yield return new("The login for etcd (EtcdUser, --etcd-user)", NoEtcd);
        var credentials = options.EtcdCredentials;
        if (HasCertificates(credentials) || IsSet(credentials?.Token) || IsSet(credentials?.TokenFile))
            yield return new("EtcdCredentials (--etcd-cacert, --etcd-cert)", NoEtcd);
        var store = options.Store;
        var defaults = new ServerStoreOptions();
        const string NoPeers = "the member has no port for peers. Set Store:Peers (--peers) or Store:PeerUrls.";
        if (store is { PeerListenUrls.Count: 0, PeerTls: not null })
            yield return new("Store:PeerTls (--peer-cert)", NoPeers);
        if (store is { PeerListenUrls.Count: 0, PeerSecretFile: not null })
            yield return new("Store:PeerSecretFile (--peer-secret-file)", NoPeers);
        if (store.Tokens is ({ }, _, _, _) && store.TokenTtl != defaults.TokenTtl)
            yield return new("Store:TokenTtl (--auth-token-ttl)", "JSON web tokens take ttl= in Store:Tokens instead.");
    }

    private static bool HasCertificates(ServerCredentials? credentials) =>
        IsSet(credentials?.AuthorityPath) || IsSet(credentials?.CertificatePath);

    private static bool IsSet(string? text) => !string.IsNullOrEmpty(text);

    private static void Require(bool holds, string message, params string[] settings)
    {
        if (!holds)
            throw new ShardServerException(ServerProblem.Setting, message, null, settings);
    }
}
