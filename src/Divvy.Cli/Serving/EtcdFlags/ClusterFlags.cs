using Divvy.Server.Addresses;

namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>etcd is told all members and whether they run already; a server either founds with <c>--peers</c>, or
/// joins others.</summary>
internal static class ClusterFlags
{
    private const string DefaultName = "default";
    private const string DefaultPeerUrl = "http://localhost:2380";

    public static void Translate(FlagReader line)
    {
        var settings = line.Settings;
        var name = settings.GetValueOrDefault("name")?.Value ?? DefaultName;
        // An etcd is never in memory only, and who writes its flags counts on that.
        if (settings.Values.Any(setting => setting.IsEtcds) && !line.HasOther("--etcd")
            && settings.TryAdd("data-dir", new Setting($"{name}.etcd", "--data-dir", IsEtcds: false)))
            line.Notes.Add($"no --data-dir: the state is kept in {name}.etcd");
        if (settings.Remove("initial-cluster-state", out var state) && state.Value is not ("new" or "existing"))
            line.Errors.Add($"{state.Source} is '{state.Value}': it must be new or existing.");
        var joining = state?.Value == "existing" && !line.HasOther("--join") ? state : null;
        if (settings.TryGetValue("peers", out var peers))
            AmongPeers(line, peers, name, joining is not null);
        else if (joining is not null)
            line.Errors.Add($"{joining.Source}=existing needs --initial-cluster: the members to contact.");
        else if (settings.GetValueOrDefault("peer-listen") is { IsEtcds: true } listen)
            settings.TryAdd("peer-url", listen with { Value = DefaultPeerUrl });
    }

    private static void AmongPeers(FlagReader line, Setting peers, string name, bool joins)
    {
        var advertised = line.Settings.GetValueOrDefault("peer-url");
        if (advertised is { IsEtcds: true })
            line.Settings.Remove("peer-url");
        // What is wrong with the list itself, the option says.
        if (!PeerList.TryParse(peers.Value!, out var list, out _)
            || list!.Members.FirstOrDefault(member => member.Name == name)?.PeerUrls is not { } own)
            return;
        if (advertised is not null && !(PeerUrl.TryParseAll(advertised.Value!, out var urls, out _)
            && own.ToHashSet().SetEquals(urls!.Select(url => url.Text))))
        {
            line.Errors.Add(
                $"{advertised.Source} is {advertised.Value}, but {peers.Source} has '{name}' at"
                + $" {string.Join(',', own)}.");
        }

        if (!joins)
            return;
        // Alone in the list, it starts from its folder or not at all: an empty one must not become a new cluster.
        var others = list.Members.SelectMany(member => member.PeerUrls).Except(own).DefaultIfEmpty(own[0]);
        line.Settings.Remove("peers");
        line.Settings["join"] = peers with { Value = string.Join(',', others) };
        line.Settings["peer-url"] = peers with { Value = string.Join(',', own) };
    }
}
