namespace Divvy.Cli.Migrations;

/// <summary>How many of some values need each migration.</summary>
internal sealed class MigrationTally
{
    private readonly Dictionary<RecordedMigration, long> counts = [];

    /// <summary>The values that could not be inspected. They may need any migration.</summary>
    public long Uninspected { get; set; }

    public long Of(RecordedMigration migration) => counts.GetValueOrDefault(migration);

    public void Add(MigrationNeeds value)
    {
        foreach (var migration in value.Found)
            counts[migration] = Of(migration) + 1;
        if (value.HasUnreadable)
            Uninspected++;
    }
}
