using Divvy.Client.Etcd;
using Divvy.Coordination.Safety;

namespace Divvy.WebConsole.Tests.Deciding;

/// <summary>Facts for the judges. Nodes are named n0, n1 and so on.</summary>
internal static class Stores
{
    /// <summary>A character a node: a lower-case letter is a voter in that zone, an upper-case one a learner, '.' a voter
    /// without a zone, and '-' a voter that is down.</summary>
    public static StoreFacts Of(string nodes)
    {
        var all = nodes.Select((letter, number) => (Letter: letter, Name: $"n{number}", Id: (ulong)number + 1)).ToList();
        return new()
        {
            IsEmbedded = true,
            Members = [.. all.Select(node => new MemberInfo(node.Id, node.Name, [], [], char.IsUpper(node.Letter)))],
            Absent = [.. all.Where(node => node.Letter == '-').Select(node => node.Name)],
            Servers = [.. all.Where(node => node.Letter != '-').Select(node => node.Name)],
            Zones = [.. all.Where(node => char.IsLetter(node.Letter)).Select(node => new ServerZone(node.Name, node.Id, $"{char.ToLowerInvariant(node.Letter)}"))],
        };
    }

    /// <summary>A namespace at rest, with the instances i0, i1 and so on in these zones.</summary>
    public static NamespaceFacts Game(string zones, int? instancesForLoad = null) => new("game")
    {
        HasLeader = true,
        Shards = 20,
        Instances = zones.Length,
        Takers = zones.Length,
        TakerZones = [.. zones.Select((zone, number) => ($"i{number}", zone == '.' ? "" : $"{zone}"))],
        Known = [.. zones.Select((_, number) => $"i{number}")],
        InstancesForLoad = instancesForLoad,
    };
}
