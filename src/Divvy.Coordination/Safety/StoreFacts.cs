using Divvy.Client.Etcd;
using Divvy.Ownership.Layout;

namespace Divvy.Coordination.Safety;

/// <summary>How the store is, as one server finds it.</summary>
internal sealed record StoreFacts
{
    /// <summary>Why it cannot be used; null: it can.</summary>
    public string? Failure { get; init; }

    /// <summary>It lacks changes that the server has seen.</summary>
    public bool WentBack { get; init; }

    /// <inheritdoc cref="Admin.AdminServices.Conflict"/>
    public string? Conflict { get; init; }

    public IReadOnlyList<MemberInfo> Members { get; init; } = [];

    /// <summary>Voting members or endpoints that are not reached.</summary>
    public IReadOnlyList<string> Absent { get; init; } = [];

    /// <summary>A sentence for each member whose disk does not respond.</summary>
    public IReadOnlyList<string> DiskProblems { get; init; } = [];

    public IReadOnlyList<string> Alarms { get; init; } = [];

    /// <summary>The member in the server that was asked; null: it has none.</summary>
    public MemberReport? OwnMember { get; init; }

    /// <summary>What the servers warn about, such as open ports.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Whether the members run inside the servers, and not in an external etcd.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>The IDs of the servers that are candidates for a controller. Such a server has caught up with the
    /// store, and renews its lease.</summary>
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>The server that was asked, and the other running servers that have a zone.</summary>
    public IReadOnlyList<ServerZone> Zones { get; init; } = [];

    /// <summary>A member has no name before its first start.</summary>
    public static string NameOf(MemberInfo member) => member.Name.Length > 0 ? member.Name : $"{member.Id:x}";

    public bool IsAbsent(MemberInfo member) => Absent.Contains(NameOf(member));

    /// <summary>Empty: it has none, or its server is not running.</summary>
    public string ZoneOf(MemberInfo member) => Zones.FirstOrDefault(one => one.Member == member.Id)?.Zone ?? "";

    /// <summary>Empty: it has none.</summary>
    public string ZoneOf(string server) => Zones.FirstOrDefault(one => one.Server == server)?.Zone ?? "";
}
