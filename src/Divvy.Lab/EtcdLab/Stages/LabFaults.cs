using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.EtcdLab.Clusters;

namespace Divvy.Lab.EtcdLab.Stages;

/// <summary>Sets delays at failpoints and bridges, and remembers them so that they are taken back.</summary>
internal sealed class LabFaults(LabTarget target, LabHttp http)
{
    /// <summary>The guide's name, and that of etcd's own builds with gofail.</summary>
    public static readonly string[] LogSync = ["walBeforeFdatasync", "walBeforeSync"];
    public static readonly string[] Commit = ["beforeCommit"];
    public static readonly string[] Defragment = ["defragBeforeCopy"];

    private readonly HashSet<Uri> set = [];

    public bool HasSlept { get; private set; }

    /// <summary>At the first of these failpoints that each member has; an old gofail lists them with their packages.
    /// </summary>
    public async Task SleepAsync(string[] names, TimeSpan delay, params IEnumerable<int> members)
    {
        foreach (var port in members.Select(member => target.Failpoints[member]))
        {
            var listed = (await http.GetAsync(port, default)).Split('\n').Select(line => line.Split('=')[0]);
            var point = names.SelectMany(name => listed.Where(one => one.Split('/')[^1] == name)).FirstOrDefault()
                ?? throw new CommandException(ExitCode.Failed, $"{port} has no failpoint {string.Join(" or ", names)}");
            await SetAsync(new UriBuilder(port) { Path = point }.Uri, $"sleep({delay.TotalMilliseconds:0})");
            HasSlept = true;
        }
    }

    public async Task DelayPeersAsync(TimeSpan eachWay)
    {
        foreach (var bridge in target.Bridges)
            await SetAsync(new Uri(bridge, "/both/latency"), new Duration(eachWay).ToString());
    }

    /// <summary>Tries all, even if one fails. Nothing here is cancelled: no delay is to stay behind unknown.</summary>
    public Task HealAsync()
    {
        var healing = Task.WhenAll(set.Select(fault => http.SendAsync(HttpMethod.Delete, fault, null, default)));
        set.Clear();
        return healing;
    }

    private async Task SetAsync(Uri fault, string value)
    {
        await http.SendAsync(HttpMethod.Put, fault, value, default);
        set.Add(fault);
    }
}
