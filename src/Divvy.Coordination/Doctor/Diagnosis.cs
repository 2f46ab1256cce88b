using System.Globalization;
using Divvy.Coordination.Safety;
using Divvy.Core.Keys;
using Divvy.Ownership.Layout;

namespace Divvy.Coordination.Doctor;

/// <summary>The checks of <c>divvy doctor</c>. A check is <c>ok</c> only if it had all of its facts. Pure.</summary>
internal static class Diagnosis
{
    /// <summary>The difference at which etcd also warns.</summary>
    private const int MaxSkewMs = 1_000;

    /// <summary>With wider bounds, a clock that passes could be off by several times the limit.</summary>
    private const int MaxClockUncertaintyMs = 2 * MaxSkewMs;

    /// <summary>So that the sync that creates a log file, or one hiccup, makes no disk slow.</summary>
    private const int MinSlowSyncs = 3;

    private const int MaxStalledPercent = 5;
    private const int MaxUsedPercent = 80;

    /// <summary>Of etcd's quota. The alert DivvyEtcdIsNotCompacted has the same threshold.</summary>
    private const int MaxUncompactedPercent = 10;

    /// <summary>Below this, one shard more is over a quarter of an instance's load.</summary>
    private const int MinShardsPerInstance = 4;

    private const int AdvisedShardsPerInstance = 10;

    private static readonly StringComparer Ordinal = StringComparer.Ordinal;

    private static readonly (string Name, Func<DoctorFacts, IEnumerable<CheckResult>> Run, string IfOk)[] all =
    [
        ("store", Store, "The store responds, reaches all its voters and has no alarm."),
        ("open-ports", OpenPorts, "No server reports a port at which everybody can make changes."),
        ("roles", Roles, "Only the roles call, host and admin can call handlers and entities."),
        ("voters", Voters, "The number of voters is odd."),
        ("zones", Zones, "The loss of one zone would not stop the cluster."),
        ("versions", Versions, "All servers run the same version, and no older peer is connected."),
        ("disks", Disks, "Every member syncs its log quickly."),
        ("quota", Quota, $"Every member uses less than {MaxUsedPercent}% of its limits."),
        ("compaction", Compaction, "The store is embedded, or has grown little since its last compaction."),
        ("clocks", Clocks, $"No server's clock was found to differ by more than {MaxSkewMs / 1000} s."),
        ("shards", Shards, "No namespace has too few shards for its instances."),
        ("entities", Entities, "No work of entities is parked, late or failing, and no namespace is paused."),
        ("shapes", Shapes, "No instance is rejected for a change of a stored type."),
        ("database", Database, "No instance reports a problem with a database."),
        ("settings", Settings, "No instance reports an empty setting for a store, cluster or secret."),
    ];

    public static IEnumerable<string> Checks => all.Select(check => check.Name);

    public static IReadOnlyList<CheckResult> Of(DoctorFacts facts) => Run(all, facts);

    /// <summary>Runs some checks. One that finds nothing has a result too.</summary>
    public static IReadOnlyList<CheckResult> Run(
        (string Name, Func<DoctorFacts, IEnumerable<CheckResult>> Run, string IfOk)[] checks, DoctorFacts facts) =>
    [
        .. from check in checks
           from result in check.Run(facts).DefaultIfEmpty(new CheckResult(CheckResult.Ok, null, check.IfOk))
           select result with { Check = check.Name },
    ];

    private static IEnumerable<CheckResult> Store(DoctorFacts facts)
    {
        if (facts.Store.Failure is { } failure)
        {
            yield return Problem(
                "store",
                $"It does not respond ({failure}).",
                "Start the missing members, or see docs/operate/operations.md#the-majority-is-lost.");
        }
        if (facts.Store.WentBack)
        {
            yield return Problem(
                "store",
                "It lacks changes that this server has seen, so it was restored or replaced.",
                "Run 'divvy store raise-generations', or see docs/operate/backup.md#generations-after-a-restore.");
        }
        if (facts.Store.Conflict is { } conflict)
        {
            yield return Problem(
                "store",
                $"This node is not ready, because {conflict}.",
                "Keep one cluster, and empty the nodes of the other: docs/operate/nodes.md#two-clusters.");
        }
        foreach (var member in facts.Store.Absent.Order(Ordinal))
        {
            yield return Problem(
                $"member {member}",
                "It cannot be reached.",
                "Start it, open its port, or replace it: docs/operate/operations.md#replacing-a-dead-member.");
        }
        foreach (var alarm in facts.Store.Alarms)
            yield return Problem("store", $"It reports '{alarm}'.", "See docs/operate/operations.md#store-errors.");
    }

    private static IEnumerable<CheckResult> OpenPorts(DoctorFacts facts) =>
        (from server in facts.Servers
         from warning in server.Report.Warnings
         select CheckResult.OfClause($"server {server.Report.Server}", $"it {warning}"))
        .Concat(Skip(facts.MissingServers));

    /// <summary>Names no users, because every role can read the results.</summary>
    private static IEnumerable<CheckResult> Roles(DoctorFacts facts)
    {
        foreach (var report in facts.Servers.Select(server => server.Report))
        {
            var where = $"server {report.Server}";
            if (report.Roles is null)
            {
                yield return new(CheckResult.Skipped, where, "Its version does not report roles.");
            }
            else if (report.Roles.CallersWithView > 0)
            {
                yield return Problem(
                    where,
                    $"It grants the role view to {Holders(report.Roles.CallersWithView)}, who can call every handler"
                        + " and entity. Its log names them.",
                    "Grant monitor to people and call to programs, and then set --strict-roles:"
                        + " docs/operate/users.md#strict-roles.");
            }
            else if (report.Roles.CallersWithOperate > 0)
            {
                const string Message = "The role operate can call every handler and entity without --strict-roles.";
                yield return new(CheckResult.Note, where, Message);
            }
        }
        foreach (var skipped in Skip(facts.MissingServers))
            yield return skipped;

        static string Holders(int count) => count == 1 ? "1 user or group" : $"{count} users or groups";
    }

    private static IEnumerable<CheckResult> Voters(DoctorFacts facts)
    {
        var voters = facts.Store.Members.Count(member => !member.IsLearner);
        if (voters == 0)
        {
            yield return new(CheckResult.Skipped, "store", "It did not list its members.");
        }
        else if (voters % 2 == 0)
        {
            yield return Problem(
                "store",
                $"Its {voters} voters tolerate no more failures than {voters - 1} would, and an even split stops it.",
                "Add or remove a voter with 'divvy store members'. Nodes do this themselves if at least three run.");
        }
        else if (voters == 1)
        {
            yield return new(CheckResult.Note, "store", "It has one voter, so it stops whenever that member does.");
        }
    }

    private static IEnumerable<CheckResult> Zones(DoctorFacts facts)
    {
        if (facts.Store.Failure is not null)
            return [new(CheckResult.Skipped, "store", "It does not respond.")];
        // Servers publish their zones only while a namespace exists, but always report them.
        var reported = facts.Servers.Select(one =>
            new ServerZone(one.Report.Server, facts.Find(one.Report.Member?.Id)?.Id ?? 0, one.Report.Zone ?? ""));
        var store = facts.Store with { Zones = [.. reported, .. facts.Store.Zones] };
        var spaces = facts.Namespaces.Select(one => one.Facts).ToList();
        var found = ZoneCheck.Judge(store, spaces)
            .Select(one =>
                CheckResult.OfClause(one.Namespace is null ? "cluster" : $"namespace {one.Namespace}", one.Text));
        if (store.Zones.All(one => one.Zone.Length == 0))
        {
            const string Unknown = "No server has a zone, so Divvy cannot tell whether they would fail together.";
            found = found.Append(new(CheckResult.Note, null, Unknown));
        }
        return found.Concat(Skip(facts.MissingServers)).Concat(SkipNamespaces(facts));
    }

    private static IEnumerable<CheckResult> Versions(DoctorFacts facts)
    {
        const string Advice = "Finish the upgrade or roll it back: docs/operate/upgrades.md.";
        if (Differences(facts.Servers.Select(one => (one.Report.Server, one.Report.Version))) is { } ofServers)
            yield return Problem("servers", $"They run different versions: {ofServers}.", Advice);
        var etcd = from member in facts.Members
                   where member.EtcdVersion is not null
                   select (facts.NameOf(member.Id), member.EtcdVersion!);
        if (Differences(etcd) is { } ofEtcd)
            yield return Problem("etcd", $"Its members run different versions: {ofEtcd}.", "Finish its upgrade.");
        foreach (var (space, _) in facts.Namespaces.Where(one => one.Facts.OlderPeers.Count > 0))
        {
            yield return Problem(
                $"namespace {space.Name}",
                $"Peers of an older version are connected: {string.Join(", ", space.OlderPeers)}.",
                Advice);
        }
        foreach (var skipped in Skip(facts.MissingServers.Union(facts.MissingMembers)).Concat(SkipNamespaces(facts)))
            yield return skipped;
    }

    private static string? Differences(IEnumerable<(string Name, string Version)> programs) =>
        programs.OrderBy(one => one.Name, Ordinal)
            .GroupBy(one => one.Version, one => one.Name).ToList() is { Count: > 1 } versions
            ? string.Join("; ", versions.Select(names => $"{names.Key} on {string.Join(", ", names)}"))
            : null;

    private static IEnumerable<CheckResult> Disks(DoctorFacts facts)
    {
        const string Advice = "Move its data directory to an SSD that no other program keeps busy.";
        foreach (var problem in facts.Store.DiskProblems)
        {
            yield return Problem(
                "store", $"A disk hangs: {problem}.", "Repair it: docs/operate/failures.md#a-disk-that-hangs.");
        }
        foreach (var member in facts.Members.OrderBy(one => facts.NameOf(one.Id), Ordinal))
        {
            var where = $"member {facts.NameOf(member.Id)}";
            if (member.Syncs is not var (count, slow, stalled))
                yield return new(CheckResult.Note, where, "It has no data directory, so a restart loses its data.");
            else if (stalled >= MinSlowSyncs && stalled * 100 >= count * MaxStalledPercent)
                yield return Problem(where, TookOver(SyncCounts.StalledMs, stalled, count), Advice);
            else if (slow >= MinSlowSyncs && slow * 2 > count)
                yield return Problem(where, TookOver(SyncCounts.SlowMs, slow, count), Advice);
            else if (count < MinSlowSyncs)
                yield return new(CheckResult.Skipped, where, "It has written too little since it started.");
        }
        foreach (var skipped in Skip(facts.MissingMembers))
            yield return skipped;

        static string TookOver(int milliseconds, long some, long count) =>
            $"{some} of its last {count} log syncs took over {milliseconds} ms, which delays writes and handoffs.";
    }

    private static IEnumerable<CheckResult> Quota(DoctorFacts facts)
    {
        var mayHaveValues = facts.Namespaces.Count > 0 || facts.WhyNamespacesAreMissing is not null;
        foreach (var member in facts.Members.OrderBy(one => facts.NameOf(one.Id), Ordinal))
        {
            var (where, uses) = ($"member {facts.NameOf(member.Id)}", $"It holds {Size(member.Bytes)}");
            if (IsNear(member.Bytes, member.QuotaBytes))
            {
                yield return Problem(
                    where,
                    $"{uses}. At its quota of {Size(member.QuotaBytes)}, all writes fail.",
                    member.EtcdVersion is null
                        ? "Delete data and run 'divvy store compact --physical', or raise --quota-bytes."
                        : "Run 'divvy store compact' and 'divvy store defrag', or raise --quota-backend-bytes.");
            }
            else if (mayHaveValues && member.ValueLimitBytes is { } limit && IsNear(member.Bytes, limit))
            {
                yield return Problem(
                    where,
                    $"{uses}. Above {Size(limit)}, it rejects values.",
                    "Delete values, or raise its quota and memory: docs/guides/state.md#a-full-store.");
            }
        }
        foreach (var result in facts.States.SelectMany(StateChecks.Shards).Concat(Skip(facts.MissingMembers)))
            yield return result;

        // etcd has no quota if it is negative.
        static bool IsNear(long bytes, long limit) => limit > 0 && bytes * 100.0 >= limit * (double)MaxUsedPercent;
    }

    private static IEnumerable<CheckResult> Compaction(DoctorFacts facts)
    {
        const string Advice = "Start every member of etcd with --auto-compaction-retention=1h:"
            + " docs/operate/operations.md#compacting-an-external-etcd.";
        if (!facts.IsOnEtcd)
            yield break;
        if (facts.EtcdHistory is not { } etcd)
        {
            yield return new(CheckResult.Skipped, "etcd", "It does not respond, or its /metrics cannot be read.");
        }
        else if (etcd.QuotaBytes > 0 && etcd.UncompactedBytes * 100 > etcd.QuotaBytes * MaxUncompactedPercent)
        {
            var growth = etcd.CompactRevision == 0
                ? $"It has never been compacted, and holds {Size(etcd.UsedBytes)}"
                : $"It has grown by {Size(etcd.UncompactedBytes)} since its last compaction";
            yield return Problem(
                "etcd", $"{growth}. At its quota of {Size(etcd.QuotaBytes)}, all writes fail.", Advice);
        }
        else if (etcd.CompactRevision == 0)
        {
            const string Message = "It has not been compacted yet. Divvy does not compact it, so it fills up unless it"
                + " runs with --auto-compaction-retention.";
            yield return new(CheckResult.Note, "etcd", Message);
        }
    }

    /// <summary>Compares with the median clock, so that a wrong clock is named even if it is the asking server's.
    /// </summary>
    private static IEnumerable<CheckResult> Clocks(DoctorFacts facts)
    {
        var byUse = facts.Servers.ToLookup(one => one.MaxOffsetMs - one.MinOffsetMs <= MaxClockUncertaintyMs);
        var precise = byUse[true].OrderBy(one => one.MinOffsetMs + one.MaxOffsetMs).ToList();
        var median = precise.ElementAtOrDefault((precise.Count - 1) / 2);
        foreach (var server in facts.Servers)
        {
            var where = $"server {server.Report.Server}";
            var (ahead, behind) = (server.MinOffsetMs - median?.MaxOffsetMs, median?.MinOffsetMs - server.MaxOffsetMs);
            if (ahead > MaxSkewMs || behind > MaxSkewMs)
            {
                var offset = ahead > 0 ? $"{Seconds(ahead.Value)} ahead of" : $"{Seconds(behind!.Value)} behind";
                yield return Problem(
                    where,
                    $"Its clock is at least {offset} that of {median!.Report.Server}. Expiry of values, timers and"
                        + " tokens, and the times of events depend on it.",
                    "Synchronize the clocks with NTP.");
            }
            else if (!precise.Contains(server))
            {
                var took = Seconds(server.MaxOffsetMs - server.MinOffsetMs);
                yield return new(CheckResult.Skipped, where, $"Its response took {took}, too long to compare clocks.");
            }
        }
        foreach (var skipped in Skip(facts.MissingServers))
            yield return skipped;
    }

    /// <summary>Ranges split by themselves, and the application chooses listed shards.</summary>
    private static IEnumerable<CheckResult> Shards(DoctorFacts facts) =>
        (from one in facts.Namespaces
         let instances = one.Facts.Takers
         where one.Config is { Layout: NamespaceLayout.Fixed, Deleting: false }
         let shards = one.Config.TargetShards
         where instances > 1 && shards < instances * MinShardsPerInstance
         select Problem(
             $"namespace {one.Facts.Name}",
             $"It has {shards} shard{(shards == 1 ? "" : "s")} for {instances} instances, too few"
                + " to balance their load.",
             $"Let it grow to at least {instances * AdvisedShardsPerInstance} shards, with 'divvy ns change"
                + $" {one.Facts.Name} --shards N': docs/operate/sizing.md#how-many-shards."))
        .Concat(SkipNamespaces(facts));

    private static IEnumerable<CheckResult> Entities(DoctorFacts facts) =>
        facts.States.SelectMany(StateChecks.Entities).Concat(SkipStates(facts));

    private static IEnumerable<CheckResult> Shapes(DoctorFacts facts) =>
        facts.Namespaces.SelectMany(one => StateChecks.Shapes(one.Facts)).Concat(SkipStates(facts));

    private static IEnumerable<CheckResult> Database(DoctorFacts facts) =>
    [
        .. facts.Namespaces.SelectMany(one => StateChecks.Reachability(one.Facts)),
        .. facts.States.SelectMany(StateChecks.Database),
        .. SkipStates(facts),
    ];

    private static IEnumerable<CheckResult> Settings(DoctorFacts facts) =>
        facts.States.SelectMany(StateChecks.Settings).Concat(SkipStates(facts));

    /// <summary>Without the store, a server does not know which instances are alive.</summary>
    private static IEnumerable<CheckResult> SkipStates(DoctorFacts facts) =>
        facts.Store.Failure is null ? SkipNamespaces(facts) : Skip([("store", "It does not respond.")]);

    private static CheckResult Problem(string where, string message, string advice) =>
        new(CheckResult.Problem, where, message, advice);

    private static IEnumerable<CheckResult> Skip(IEnumerable<(string Name, string Reason)> missing) =>
        from one in missing
        group one.Name by one.Reason into names
        select new CheckResult(CheckResult.Skipped, string.Join(", ", names.Order(Ordinal)), names.Key);

    private static IEnumerable<CheckResult> SkipNamespaces(DoctorFacts facts) =>
        Skip(facts.WhyNamespacesAreMissing is { } reason ? [("namespaces", reason)] : []);

    private static string Size(long bytes) =>
        string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:N1} MiB");

    private static string Seconds(long milliseconds) =>
        string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1000.0:N1} s");
}
