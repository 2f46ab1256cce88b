using Divvy.Commands.Output;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Stages;

namespace Divvy.Lab.EtcdLab;

/// <summary>Care for a cluster that the lab has not started.</summary>
internal static class GivenCluster
{
    /// <exception cref="CommandException">It cannot be reached, or somebody seems to use it.</exception>
    public static async Task CheckAsync(LabTarget target, bool isForced, CancellationToken cancellationToken)
    {
        using var http = new LabHttp(target.Access.Channels);
        await using var session = await target.ConnectAsync(cancellationToken);
        var members = new MemberCalls(target, session, http, cancellationToken);
        var headers = (await members.StatusAsync()).Select(status => status.Header).ToList();
        if (headers.DistinctBy(header => header.ClusterId).Count() > 1
            || headers.DistinctBy(header => header.MemberId).Count() < headers.Count)
            throw new CommandException(ExitCode.Usage, "--endpoints must name members of one cluster, each once.");
        var foreign = await members.CountAsync("") - await members.CountAsync(LoadPlan.Prefix);
        if (foreign > 0 && !isForced)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"the cluster holds keys that are not the lab's ({foreign}). The lab slows it, fills it to its quota"
                    + " and compacts all its history: use --force if nobody needs it.");
        }
    }

    /// <summary>Takes the lab's keys and alarms away, also after Ctrl-C.</summary>
    public static async Task ClearAsync(LabTarget target)
    {
        using var http = new LabHttp(target.Access.Channels);
        await using var session = await target.ConnectAsync(CancellationToken.None);
        await new MemberCalls(target, session, http, CancellationToken.None).ClearAsync();
    }
}
