using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The value that says that a request with a record has called an entity, and can still be repeated. Its
/// endpoint may keep its keys at the entity by then (E37 in docs/design/entities.md).</summary>
internal static class RequestMark
{
    public static bool Exists(EntityTurn turn, scoped in ShardView view) => view.Ahead(KeyOf(turn)) is not null;

    /// <summary>Whether the mark must be stored for a request that can be repeated for some time.</summary>
    public static bool IsOutdated(EntityTurn turn, scoped in ShardView view, TimeSpan life) =>
        !(view.Ahead(KeyOf(turn))?.ExpiresMs >= turn.Context.NowMs + life.TotalMilliseconds);

    public static void Keep(EntityTurn turn, TimeSpan life) =>
        turn.Changes.Set(KeyOf(turn).Name, new([], turn.Context.ExpiryAfter(life, turn.Key)));

    private static StateKey KeyOf(EntityTurn turn) => turn.KeyOf(ValueKind.Once, "~request");
}
