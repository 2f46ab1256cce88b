using Divvy.Coordination.Admin;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Values;

/// <summary>What <c>divvy shapes rewrite</c> prints. Pure.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Rewritten">How many values had a former form.</param>
/// <param name="Failed">How many still have.</param>
/// <param name="Replies">The results and exceptions with a migration, which receipts and journals can hold.</param>
/// <param name="SkippedTypes">The migrated types of <c>ShardStore</c> values for which no name was given.</param>
internal sealed record RewriteReport(
    string Namespace, long Rewritten, int Failed, IReadOnlyList<string> Replies, IReadOnlyList<string> SkippedTypes)
{
    public static RewriteReport Of(string space, long rewritten, int failed, ShapeIndex shapes, ShapesRewrite order)
    {
        var places = shapes.Places.Values.Where(IsMigrated).OrderBy(place => place.Id, StringComparer.Ordinal).ToList();
        var replies = places.Where(place => place.Kind is PlaceKind.Result or PlaceKind.Exception);
        var types = places.Where(place => place.Kind == PlaceKind.Value).Select(place => place.Owner);
        var skipped = types.Except(order.Values.Values);
        return new(space, rewritten, failed, [.. replies.Select(place => place.Text)], [.. skipped]);

        bool IsMigrated(Place place) => shapes.Reach([place.Type])
            .Any(type => type.Formers.Count > 0 && (order.Type is "" || order.Type == type.Text));
    }

    public IEnumerable<string> ToLines()
    {
        yield return $"Rewrote {TransferRun.Values(Rewritten)} of {Namespace}.";
        foreach (var type in SkippedTypes)
            yield return $"The ShardStore values of the type {type} were skipped. Name them with --values NAME={type}.";
        if (Replies.Count == 0)
            yield break;
        yield return $"Stored replies can still hold a former form of {string.Join(", ", Replies)}. Keep the migration"
            + " until IdempotencyRetention has passed, and until no work is parked or being retried.";
    }
}
