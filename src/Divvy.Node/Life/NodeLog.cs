using Divvy.Node.Clustering;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Life;

/// <summary>What a node says itself.</summary>
internal static partial class NodeLog
{
    [LoggerMessage("Node {Node} at {Address} looks for its cluster: {Reason}")]
    public static partial void Seeks(this ILogger logger, LogLevel level, string node, string address, string reason);

    [LoggerMessage(
        LogLevel.Information,
        "Node {Node} waits for most of its cluster: {Members}."
            + " It needs a majority of the last known voters: {Voters}")]
    public static partial void WaitsForMembers(
        this ILogger logger, string node, IEnumerable<string> members, IEnumerable<string> voters);

    [LoggerMessage(LogLevel.Information, "Node is ready: {Node} at {Address} in cluster {Cluster:x}, data in {Folder}")]
    public static partial void Ready(this ILogger logger, string node, string address, ulong cluster, string folder);

    [LoggerMessage(LogLevel.Information, "Node is ready: {Node} at {Address} in cluster {Cluster:x}, without a member")]
    public static partial void ReadyWithoutMember(this ILogger logger, string node, string address, ulong cluster);

    [LoggerMessage(LogLevel.Information, "Node {Node} uses the server of member {Member} at {Address}")]
    public static partial void UsesMember(this ILogger logger, string node, string member, string address);

    [LoggerMessage(LogLevel.Information, "The console and the admin port are off: only members serve them")]
    public static partial void NoConsoleWithoutMember(this ILogger logger);

    [LoggerMessage(LogLevel.Information, "The console is at {Url}/console")]
    public static partial void Console(this ILogger logger, string url);

    [LoggerMessage(LogLevel.Information, "The console is off; set Divvy:Node:Admin to a port to serve it")]
    public static partial void NoConsole(this ILogger logger);

    [LoggerMessage(LogLevel.Information, "Autopilot: {Action} {Node} at {Address}: {Reason}")]
    public static partial void Piloted(
        this ILogger logger, PilotAction action, string node, string address, string reason);

    [LoggerMessage("Node {Node} is no longer a member; its data is set aside")]
    public static partial void Removed(this ILogger logger, LogLevel level, string node);

    [LoggerMessage(LogLevel.Warning, "Node {Node} sets its data aside and joins again, because {Reason}")]
    public static partial void Diverged(this ILogger logger, string node, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "Node {Node} stops although it could not hand over its vote: the others may lack a quorum until it returns")]
    public static partial void KeepsVote(this ILogger logger, string node);

    [LoggerMessage(
        LogLevel.Warning,
        "Node {Node} stops and keeps its vote, because Peers lists it. The other nodes serve again when a majority"
        + " runs. To scale down instead, start it again and stop it with LeaveOnStop, or shorten Peers on the others")]
    public static partial void EndsQuorum(this ILogger logger, string node);

    [LoggerMessage(
        LogLevel.Warning,
        "Node {Node} stops without a vote, so only {Voter} has the writes from now on, and the cluster cannot restart"
        + " without it. Nodes with the same fixed list in Peers keep three voters")]
    public static partial void LeavesOneVoter(this ILogger logger, string node, string voter);

    [LoggerMessage(
        LogLevel.Warning,
        "The node starts without data in {Directory}, although {Former} has some. To continue with that, stop the node,"
        + " and replace the first directory with the second")]
    public static partial void StartsBesideData(this ILogger logger, string directory, string former);

    [LoggerMessage(LogLevel.Warning, "Node {Node} stays a member and keeps its data: the others cannot do without it")]
    public static partial void Stays(this ILogger logger, string node);

    [LoggerMessage(LogLevel.Information, "Node {Node} waits for its database. {Reason}")]
    public static partial void WaitsForDatabase(this ILogger logger, string node, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "Node {Node} leaves cluster {Former}, which has lost its quorum or its database, and joins {Successor}")]
    public static partial void Superseded(this ILogger logger, string node, string former, string successor);

    [LoggerMessage(LogLevel.Warning, "Discovery failed; keeping the last list of peers: {Reason}")]
    public static partial void DiscoveryFails(this ILogger logger, string reason);

    [LoggerMessage(
        LogLevel.Error,
        "The node at {Address} is of another cluster (service {Service}, cluster {Cluster:x}) and is ignored: give"
        + " each service ports of its own, or empty the data directory of the misplaced node")]
    public static partial void Foreign(this ILogger logger, string address, string service, ulong cluster);

    [LoggerMessage(
        LogLevel.Critical,
        "Node {Node} is not ready, because {Conflict}. Each has data of its own. Stop the nodes of the wrong cluster,"
        + " move their data directories away, and start them again")]
    public static partial void TwoClusters(this ILogger logger, string node, string conflict);

    [LoggerMessage(LogLevel.Critical, "The node cannot continue; stopping the application")]
    public static partial void Failed(this ILogger logger, Exception failure);

    [LoggerMessage(LogLevel.Warning, "No TLS with the node at {Address}: {Cause}")]
    public static partial void Distrusted(this ILogger logger, string address, string cause);

    [LoggerMessage(LogLevel.Warning, "Rejected a connection to the node port from {Remote}: {Cause}")]
    public static partial void Rejected(this ILogger logger, string remote, string cause);

    [LoggerMessage(
        LogLevel.Warning,
        "Anyone who can reach {Address} can join and read all data: set Divvy:Node:Secret or Divvy:Node:Tls")]
    public static partial void OpenPort(this ILogger logger, string address);
}
