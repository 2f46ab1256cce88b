using Divvy.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Hosting;

/// <summary>What a host writes into the log.</summary>
internal static partial class HostLog
{
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Instance} has session {Session} in namespace {Namespace} through server {Server},"
            + " with a TTL of {TtlMs} ms")]
    public static partial void SessionGranted(
        this ILogger logger, string instance, SessionId session, string @namespace, string server, long ttlMs);

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Instance} lost its stream to {Server}, retrying: {Failure}")]
    public static partial void StreamLost(this ILogger logger, string instance, string server, string failure);

    [LoggerMessage(
        Level = LogLevel.Error, Message = "{Instance} is closing its stream to {Server} after an unexpected error")]
    public static partial void StreamFailed(this ILogger logger, Exception failure, string instance, string server);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Instance} cannot register at {Server}, retrying: {Failure}")]
    public static partial void RegistrationFailed(this ILogger logger, string instance, string server, string failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Instance} still cannot register at {Server}, after {Count} failures of this kind: {Failure}")]
    public static partial void RegistrationStillFails(
        this ILogger logger, string instance, string server, int count, string failure);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Instance} is to be reached at {Address} ({Source}); set {Setting} if that is wrong")]
    public static partial void AddressChosen(
        this ILogger logger, string instance, Uri address, string source, string setting);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Instance} advertises {Address}, which is reachable only from this"
            + " machine, but the server {Server} is elsewhere: set {Setting}, or listen on all addresses")]
    public static partial void AddressIsLoopback(
        this ILogger logger, string instance, Uri address, Uri server, string setting);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "While a peer of version 0.1.0 or earlier is connected, anyone who can reach {Address} can call"
            + " handlers and entities. If there is none, set Divvy:AcceptOlderPeers to false")]
    public static partial void AcceptsOlderPeers(this ILogger logger, Uri address);

    [LoggerMessage(
        Level = LogLevel.Error, Message = "{Instance} has lost session {Session}, dropping its shards: {Reason}")]
    public static partial void SessionLost(this ILogger logger, string instance, SessionId session, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Instance}: {Message}")]
    public static partial void Machine(this ILogger logger, string instance, string message);

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Operation} of shard {Shard} failed, attempt {Attempt}")]
    public static partial void HandlerFailed(
        this ILogger logger, Exception failure, string operation, ShardId shard, int attempt);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "State of shard {Shard} did not reach {Address}, which will start cold: {Reason}")]
    public static partial void HandOverFailed(this ILogger logger, ShardId shard, string address, string reason);

    [LoggerMessage(
        Level = LogLevel.Error, Message = "A callback on ownership changes failed at {Event} of shard {Shard}")]
    public static partial void JournalFailed(this ILogger logger, Exception failure, string @event, ShardId shard);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Instance} still holds {Shards} shards after waiting {Waited} for them to move; leaving anyway")]
    public static partial void DrainTimedOut(this ILogger logger, string instance, int shards, TimeSpan waited);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Instance} leaves with {Shards} shards: no other instance can take them")]
    public static partial void NobodyTakes(this ILogger logger, string instance, int shards);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Instance} leaves without closing its session, which will expire: {Reason}")]
    public static partial void LeavingUnregistered(this ILogger logger, string instance, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Instance} drops {Count} shards: its session was not renewed in time. If the process or its servers"
            + " pause for this long in normal operation, raise the namespace's session TTL")]
    public static partial void RenewedTooLate(this ILogger logger, string instance, int count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "MoveGracePeriod ({Grace}) exceeds MaxQueueTime ({Queue}), so requests that wait for a slow move"
            + " time out. Raise MaxQueueTime")]
    public static partial void GraceOutlastsQueue(this ILogger logger, TimeSpan grace, TimeSpan queue);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Instance} is registering without warm-up: {Reason}")]
    public static partial void StartsCold(this ILogger logger, Exception failure, string instance, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Instance} could not call itself to warm up")]
    public static partial void WarmUpStepEnded(this ILogger logger, Exception failure, string instance);

    [LoggerMessage(
        LogLevel.Warning,
        "{Instance} has had no response to a heartbeat for {SilentMs} ms, so its thread pool may be starved. A"
        + " dedicated thread renews its session until that has lasted {LimitMs} ms; then it loses its shards.")]
    public static partial void HeartbeatsLate(this ILogger logger, string instance, long silentMs, long limitMs);
}
