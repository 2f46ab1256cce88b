using System.Net;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>What the server says itself.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = ShardServer.ReadyPhrase + ": {Server} on {Listen}, admin API on {Http}, state in {Store}")]
    public static partial void Ready(this ILogger logger, string server, string listen, string http, string store);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Waiting for enough members of the store's cluster; this one is {Member:x} of cluster {Cluster:x}")]
    public static partial void WaitsForCluster(this ILogger logger, ulong member, ulong cluster);

    [LoggerMessage(LogLevel.Information, "No users: every caller on loopback{Others} may do everything")]
    public static partial void OpenOnLoopback(this ILogger logger, string others);

    [LoggerMessage(LogLevel.Warning, "Anyone who can reach this server has the roles {Roles}")]
    public static partial void OpenToAnybody(this ILogger logger, string roles);

    [LoggerMessage(
        LogLevel.Warning,
        "Instances, routers and operators on other machines are rejected at {Addresses}. Add users with --users"
            + " (Access:UsersFile), or open it to all with --anonymous admin (Access:Anonymous)")]
    public static partial void ClosedBeyondLoopback(this ILogger logger, string addresses);

    [LoggerMessage(
        LogLevel.Warning,
        "etcd's API at {Addresses} lets anybody change every key unless 'etcdctl auth enable' was run")]
    public static partial void StoreIsOpen(this ILogger logger, string addresses);

    [LoggerMessage(LogLevel.Warning, "{Address} has no TLS: tokens can be read in transit")]
    public static partial void TokensInClear(this ILogger logger, string address);

    [LoggerMessage(
        LogLevel.Warning,
        "{Host} resolves to the loopback address {Address} here, so peers on other machines cannot connect. Set"
            + " {Setting} to an address that they can reach, or correct the hosts file")]
    public static partial void NameIsLoopback(this ILogger logger, string host, IPAddress address, string setting);

    [LoggerMessage(LogLevel.Error, "Failed to reload the secret file; the previous secret stays in use: {Cause}")]
    public static partial void SecretNotReloaded(this ILogger logger, string cause);

    [LoggerMessage(LogLevel.Warning, "This server {Clause}")]
    public static partial void HasWarning(this ILogger logger, string clause);

    [LoggerMessage(
        LogLevel.Warning,
        "Users with the role view or operate can call every handler and entity. Set --strict-roles"
            + " (Access:StrictRoles)")]
    public static partial void RolesAreNotStrict(this ILogger logger);

    [LoggerMessage(LogLevel.Error, "Failed to reload the certificates; keeping the previous ones: {Cause}")]
    public static partial void CertificatesStay(this ILogger logger, string cause);

    [LoggerMessage(LogLevel.Warning, "Some features will fail, because {Cause}")]
    public static partial void LacksPermission(this ILogger logger, string cause);

    [LoggerMessage(LogLevel.Warning, "Starting the server again, because its store was restored or replaced")]
    public static partial void StartsAgain(this ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "Stopping")]
    public static partial void Stopping(this ILogger logger);
}
