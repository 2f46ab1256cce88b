using System.Collections.Immutable;
using System.Globalization;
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

    /// <summary>Begins the first element of a chain that has a stamp (R28). Older instances pass over it.</summary>
    private const string StampPrefix = "since=";

    private static readonly AsyncLocal<Frame?> Chain = new();

    /// <summary>The header's value for a request that is sent now; null outside of handlers.</summary>
    public static string? Current => Chain.Value?.Describe();

    /// <summary>Whether this code runs in a request's handler.</summary>
    public static bool IsInHandler => Chain.Value?.Names is not null;

    /// <summary>From here on, for this flow of control, code runs in a shard's handler.</summary>
    /// <param name="outer">The chain that the request has brought.</param>
    /// <param name="own">The shard's <see cref="Name"/>.</param>
    /// <param name="shard">The shard.</param>
    /// <param name="clock">Null: no move of the shard waits for the handler.</param>
    public static void Enter(string? outer, string own, ShardId shard, StampClock? clock)
    {
        var stamp = StampOf(outer);
        if (stamp is { } known)
        {
            clock?.Observe(known);
            outer = outer!.IndexOf(',') is >= 0 and var comma ? outer[(comma + 1)..] : null;
        }
        var names = outer is null || outer.Length + own.Length >= MaxLength ? own : $"{outer},{own}";
        Chain.Value = new Frame(names, shard, clock) { OuterStamp = stamp };
    }

    /// <summary>Until the result is disposed, a move waits for this flow of control: it runs a method of the shard
    /// handler. What it sends has the earliest stamp, so it waits for no request.</summary>
    public static IDisposable EnterMove() => Chain.Value = new Frame(null, default, null) { OuterStamp = 0 };

    /// <summary>The current scope, for <see cref="Restore"/>.</summary>
    public static object? Capture() => Chain.Value;

    /// <summary>Continues a captured scope in another execution context.</summary>
    public static void Restore(object? captured) => Chain.Value = (Frame?)captured;

    public static long? StampOf(string? chain) =>
        chain?.StartsWith(StampPrefix, StringComparison.Ordinal) == true
        && long.TryParse(
            chain.AsSpan()[StampPrefix.Length..(chain.IndexOf(',') is >= 0 and var comma ? comma : chain.Length)],
            NumberStyles.None, CultureInfo.InvariantCulture, out var stamp)
            ? stamp
            : null;

    /// <summary>Where a shard is. The one whose handler asks may have been split or merged meanwhile, and is only let
    /// go once the handler has ended: it is still there, though no table names it (R25).</summary>
    public static RouteEntry? Find(RoutingTable table, string space, ShardId shard) =>
        table.Find(shard) ?? (IsInHandler ? FindOwn(table, space, shard) : null);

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
        Chain.Value?.Names?.Split(',').Contains(Name(space, shard, session), StringComparer.Ordinal) == true;

    public static string Name(string space, ShardId shard, SessionId session) =>
        string.Concat(space, "/", shard.Value, "@", session.ToString());

    private static RouteEntry? FindOwn(RoutingTable table, string space, ShardId shard) =>
        table.Entries.FirstOrDefault(entry => entry.Owner is { } owner && IsInside(space, shard, owner.Session))
            is { } heir
            ? heir with { Shard = shard, Generation = default, Revision = default }
            : null;

    private sealed class Frame(string? names, ShardId shard, StampClock? clock) : IDisposable
    {
        public string? Names => names;

        public long? OuterStamp { get; set; }

        public string? Describe()
        {
            var stamp = clock is null ? OuterStamp
                : clock.StampOf(shard) is { } own ? Math.Min(own, OuterStamp ?? own)
                : null;
            return stamp is null ? names : $"{StampPrefix}{stamp}{(names is null ? "" : ",")}{names}";
        }

        public void Dispose() => OuterStamp = null;
    }
}
