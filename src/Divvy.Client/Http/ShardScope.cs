using System.Collections.Immutable;
using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Http;

/// <summary>In which shards' handlers the code that runs is. A request it sends says so
/// (<see cref="ShardHeaders.Within"/>), so that a shard that gives itself away, and waits for the handler, does not let
/// the handler wait for it (R13).</summary>
internal static class ShardScope
{
    /// <summary>Beyond this depth a chain of shards says no more; it would be a loop.</summary>
    private const int MaxLength = 2_048;

    private static readonly AsyncLocal<string?> Chain = new();

    /// <summary>The header's value; null outside of handlers.</summary>
    public static string? Current => Chain.Value;

    /// <summary>From here on, for this flow of control, code runs in a shard's handler.</summary>
    public static void Enter(string? outer, string space, ShardId shard, SessionId session) =>
        Enter(outer, Name(space, shard, session));

    /// <summary>The same, by the shard's <see cref="Name"/>.</summary>
    public static void Enter(string? outer, string own) =>
        Chain.Value = outer is null || outer.Length + own.Length >= MaxLength ? own : $"{outer},{own}";

    /// <summary>Where a shard is. The one whose handler asks may have been split or merged meanwhile, and is only let
    /// go once the handler has ended: it is still there, though no table names it (R25).</summary>
    public static RouteEntry? Find(RoutingTable table, string space, ShardId shard) =>
        table.Find(shard) ?? (Current is null ? null : FindOwn(table, space, shard));

    /// <summary>The shards whose handlers in this session sent a request.</summary>
    public static ImmutableArray<ShardId> Senders(string? chain, string space, SessionId session)
    {
        if (chain is null)
            return [];
        var (before, after) = ($"{space}/", $"@{session}");
        return
        [
            .. chain.Split(',')
                .Where(name => name.StartsWith(before, StringComparison.Ordinal)
                    && name.EndsWith(after, StringComparison.Ordinal) && name.Length > before.Length + after.Length)
                .Select(name => new ShardId(name[before.Length..^after.Length])),
        ];
    }

    /// <summary>Whether this code runs in a handler of the shard, in this session.</summary>
    public static bool IsInside(string space, ShardId shard, SessionId session) =>
        Chain.Value?.Split(',').Contains(Name(space, shard, session), StringComparer.Ordinal) == true;

    public static string Name(string space, ShardId shard, SessionId session) =>
        string.Concat(space, "/", shard.Value, "@", session.ToString());

    private static RouteEntry? FindOwn(RoutingTable table, string space, ShardId shard) =>
        table.Entries.FirstOrDefault(entry => entry.Owner is { } owner && IsInside(space, shard, owner.Session))
            is { } heir
            ? heir with { Shard = shard, Generation = default, Revision = default }
            : null;
}
