using System.Globalization;
using Divvy.Coordination.Monitoring;
using Divvy.Coordination.Safety;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Coordination.Doctor;

/// <summary>The checks of <c>divvy doctor</c> for a namespace's entities and its database. Pure.</summary>
internal static class StateChecks
{
    /// <summary>Fewer dead rows cost nothing, whatever their share.</summary>
    private const int MinDeadRows = 100_000;

    private const int MaxConnectionsPercent = 90;

    public static IEnumerable<CheckResult> Entities(StateFacts facts)
    {
        var where = WhereOf(facts);
        foreach (var problem in EntityCheck.Find(facts.Namespace, facts.Entities, facts.Now))
            yield return CheckResult.OfClause(where, $"{problem.Text} ({problem.Advice})");
        if (facts.Import is { } import)
        {
            yield return CheckResult.OfClause(where, $"{import.Problem} ({import.Remedy})");
        }
        else if (facts.Entities.Paused is { } paused)
        {
            yield return new(
                CheckResult.Problem, where, $"Its {paused} are paused.", $"Run 'divvy ns resume {facts.Namespace}'.");
        }

        if (facts.Entities is { Classes.Count: > 0, WhyIncomplete: { } reason })
            yield return new(CheckResult.Skipped, where, $"The counts are incomplete: {reason}.");
    }

    public static IEnumerable<CheckResult> Shards(StateFacts facts) =>
        StateWarnings.OfShards(facts.Namespace, facts.Storage) is { } clause
            ? [CheckResult.OfClause(WhereOf(facts), clause)]
            : [];

    public static IEnumerable<CheckResult> Shapes(NamespaceFacts space) =>
        from one in space.Rejected
        select new CheckResult(
            CheckResult.Problem,
            $"instance {one.Instance} in {space.Name}",
            $"It serves no shard, because its build does not fit the stored data. {one.Changes}",
            ShapeAdvice.Of(space.Name, one.Changes));

    public static IEnumerable<CheckResult> Settings(StateFacts facts) =>
        from one in facts.EmptySettings
        group one.Instance by one.Setting into instances
        select new CheckResult(
            CheckResult.Problem,
            WhereOf(facts),
            $"{instances.Key} is present but empty on {string.Join(", ", instances.Order(StringComparer.Ordinal))}.",
            "Check the secret or variable that fills it, or remove the setting.");

    public static IEnumerable<CheckResult> Reachability(NamespaceFacts space)
    {
        var failing = space.Databases.Where(one => one.Status.Problem is not null).ToList();
        var advice = failing.Count < space.Databases.Count
            ? "Other instances can use it, so check this one's network and connection string."
            : "No instance can use it, so check the database.";
        foreach (var (instance, status) in failing)
            yield return new(CheckResult.Problem, $"instance {instance} in {space.Name}", status.Problem!, advice);
        foreach (var warning in space.Databases.Select(one => one.Status.Warning).OfType<string>().Distinct())
            yield return new(CheckResult.Problem, $"database of {space.Name}", warning);
    }

    public static IEnumerable<CheckResult> Database(StateFacts facts)
    {
        if (facts.Storage.Database is not { } database)
            yield break;
        var where = $"database of {facts.Namespace}";
        if (database.DeadRows >= MinDeadRows && database.DeadRows > database.LiveRows)
        {
            yield return new(
                CheckResult.Problem,
                where,
                $"Its table has {Number(database.DeadRows)} dead rows and {Number(database.LiveRows)} live ones.",
                "End the oldest transaction or replication slot, and check that autovacuum runs.");
        }

        if (database.Connections * 100 >= database.MaxConnections * MaxConnectionsPercent)
        {
            yield return new(
                CheckResult.Problem,
                where,
                $"It has {database.Connections} of {database.MaxConnections} connections.",
                "Raise max_connections, or use a pooler.");
        }

        if (database is { Replicas: > 0, IsSynchronous: false })
        {
            const string Message = "Its replicas are asynchronous, so a failover can lose acknowledged writes.";
            yield return new(CheckResult.Note, where, Message);
        }

        if (database.Owner is not "")
            yield return new(CheckResult.Note, where, $"It belongs to the cluster named {database.Owner}.");
    }

    private static string WhereOf(StateFacts facts) => $"namespace {facts.Namespace}";

    private static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
