namespace Divvy.Coordination.History.Series;

/// <summary>Names a series. Only instances and shards have a name, and the store has no namespace.</summary>
internal readonly record struct SeriesKey(string Namespace, SeriesKind Kind, string Name = "")
{
    public static readonly SeriesKey Store = new("", SeriesKind.Store);

    /// <summary>The series of a shard, or else of an instance, or else of the namespace.</summary>
    public static SeriesKey Of(string space, string? instance = null, string? shard = null) =>
        !string.IsNullOrEmpty(shard) ? new(space, SeriesKind.Shard, shard)
        : !string.IsNullOrEmpty(instance) ? new(space, SeriesKind.Instance, instance)
        : new(space, SeriesKind.Namespace);
}
