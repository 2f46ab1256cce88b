using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Migrations;

/// <summary>Chooses the recorded version whose migrations are counted. Pure.</summary>
internal static class MigratingBuild
{
    /// <summary>The version that runs, or has run last. During a rollout, it is the one with the most migrations, so
    /// that the counts stay while one is being removed.</summary>
    public static (ShapeIndex Shapes, StoredForms Forms) Find(ShapeRecord record, IEnumerable<long> liveSessions)
    {
        var versions = record.Unfold();
        var live = record.Sessions.IntersectBy(liveSessions, one => one.Session).ToList();
        var sessions = live.Count > 0 ? live : record.Sessions.TakeLast(1);
        var own = sessions.Select(one => one.Version).Distinct().DefaultIfEmpty(versions.Count - 1)
            .MaxBy(version => version < 0 ? 0 : CountMigrations(versions[version]));
        return own < 0
            ? (ShapeIndex.Of(new()), StoredForms.None)
            : (versions[own], StoredForms.Of(versions[own], record, versions, own));
    }

    private static int CountMigrations(ShapeIndex shapes) =>
        RecordedMigration.Into(shapes.Reach(shapes.Places.Values.Select(place => place.Type))).Count();
}
