using System.Text;
using Divvy.Consensus.Raft;
using Divvy.Consensus.State;
using Divvy.Store.Replication;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>Tells operators which disks do not respond: this member's in its log, and any member's on request.
/// </summary>
internal sealed class DiskReports(NodeId self, GuardedState state, Replica replica, ILogger logger)
{
    /// <summary>No <see cref="LeaderQuestion"/> begins with this byte; earlier versions reject it.</summary>
    private static readonly byte[] request = [0x40];

    private string? logged;

    public static bool IsRequest(ReadOnlyMemory<byte> data) => data.Span.SequenceEqual(request);

    public ReadOnlyMemory<byte> Respond() => Encoding.UTF8.GetBytes(replica.DiskProblem ?? "");

    public void Poll()
    {
        var problem = replica.DiskProblem;
        if (problem == Interlocked.Exchange(ref logged, problem))
            return;
        if (problem is null)
            logger.LogDiskResponds();
        else
            logger.LogDiskStalled(problem);
    }

    /// <summary>Leaves out members that have not responded when the token is cancelled.</summary>
    public async Task<IReadOnlyList<string>> CollectAsync(CancellationToken cancellationToken)
    {
        var reports = await Task.WhenAll(state.Members().Members.Select(member => AskAsync(member, cancellationToken)))
            .ConfigureAwait(false);
        return [.. reports.OfType<string>()];
    }

    private async Task<string?> AskAsync(MemberRecord member, CancellationToken cancellationToken)
    {
        try
        {
            var problem = member.Id == self
                ? Respond()
                : await replica.AskPeerAsync(member.Id, request, cancellationToken).ConfigureAwait(false);
            return problem.IsEmpty ? null : $"on member {member.Name}, {Encoding.UTF8.GetString(problem.Span)}";
        }
        catch (Exception failure) when (failure is PeerUnavailableException or OperationCanceledException)
        {
            return null;
        }
    }
}
