using Divvy.Rpc;

namespace Divvy.Coordination.Doctor;

/// <summary>The further checks of <c>divvy doctor --production</c>, which compare a cluster with
/// docs/start/production.md. Pure.</summary>
internal static class ProductionChecks
{
    private const string Page = "docs/start/production.md";
    private const int MinInstances = 3;

    private const string MoveData = "Stop one node at a time. Move the directory that its line 'Node is ready' names to"
        + " a persistent disk, set Divvy:Node:DataDirectory to it, and wait for /ready. Nodes that all start with empty"
        + " directories form an empty cluster.";

    /// <summary>A daily backup can be late.</summary>
    private const int MaxBackupHours = 26;

    private const int MaxScrapeMinutes = 10;

    /// <summary>What an instance can lack: its check, what it means, and the remedy.</summary>
    private static readonly (string Code, string Check, string Message, string Advice)[] omissions =
    [
        (Omissions.NoProbe, "probes", "Nothing has asked in the last 2 minutes whether it is ready.",
            $"Call app.MapShardProbes(), and point the load balancer at /ready: {Page}#1-map-the-probes."),
        (Omissions.LenientProbe, "probes", "Its readiness probe passes even while it serves nothing.",
            $"Call app.MapShardProbes() instead of MapHealthChecks: {Page}#1-map-the-probes."),
        (Omissions.NoSecret, "secret", "Its node port has no secret, so whoever reaches it can read all data.",
            "Add Divvy:Node:SecretFile in three rolling restarts: docs/operate/nodes.md#adding-or-replacing-a-secret."),
        (Omissions.NoUsers, "access", "Its Admin port has no users, so every local process is an admin.",
            $"Set Divvy:Node:Access:UsersFile: {Page}#2-create-the-secret-and-a-user."),
        (Omissions.LooseRoles, "access", "Its roles are not strict, so operators can call entities.",
            $"Set Divvy:Node:Access:StrictRoles to true: {Page}#3-configure-the-nodes."),
        (Omissions.OlderPeers, "access", "It accepts calls without a credential while an old peer is connected.",
            $"Set Divvy:AcceptOlderPeers to false: {Page}#3-configure-the-nodes."),
        (Omissions.NoDataDirectory, "storage", "Its data is below its working directory, which a deployment replaces.",
            MoveData),
        (Omissions.DataInMemory, "storage", "Its data directory is in memory, which a reboot empties.", MoveData),
        (Omissions.NoDurability, "storage", "A crash of its database can lose acknowledged writes.",
            "Turn on fsync and synchronous_commit in PostgreSQL: docs/guides/postgresql.md#when-the-database-fails."),
        (Omissions.Development, "environment", "It runs in the environment Development, which shows errors to clients.",
            "Remove ASPNETCORE_ENVIRONMENT and DOTNET_ENVIRONMENT. With PostgreSQL, that renames the cluster, so run"
                + " 'divvy database allow' first, and stop all nodes: docs/guides/postgresql.md#cluster-names."),
    ];

    private static readonly (string Name, Func<DoctorFacts, IEnumerable<CheckResult>> Run, string IfOk)[] all =
    [
        ("probes", facts => Reported(facts, "probes"), "A readiness probe that can fail asks every instance."),
        ("secret", facts => Reported(facts, "secret"), "Every node port has a secret or certificates."),
        ("access", facts => Reported(facts, "access"), "Every instance has users, strict roles and no older peers."),
        ("storage", Storage, "Every node has a data directory or a durable database."),
        ("environment", facts => Reported(facts, "environment"), "No instance runs in Development."),
        ("redundancy", Redundancy, "The cluster survives the loss of one process."),
        ("backup", Backup, $"A member has sent a snapshot in the last {MaxBackupHours} hours."),
        ("alerts", Alerts, $"Every server's metrics were scraped in the last {MaxScrapeMinutes} minutes."),
    ];

    public static IEnumerable<string> Checks => all.Select(check => check.Name);

    public static IReadOnlyList<CheckResult> Of(DoctorFacts facts) => Diagnosis.Run(all, facts);

    private static IEnumerable<CheckResult> Reported(DoctorFacts facts, string check)
    {
        var instances = facts.States.SelectMany(state => state.Omissions).ToList();
        foreach (var (code, _, message, advice) in omissions.Where(one => one.Check == check))
        {
            if (NamesOf(instances.Where(one => one.Omissions?.Contains(code) == true)) is not "" and var names)
                yield return new(CheckResult.Problem, names, message, advice);
        }

        if (NamesOf(instances.Where(one => one.Omissions is null)) is not "" and var older)
            yield return new(CheckResult.Skipped, older, "Its version does not report its settings.");
        foreach (var (space, _) in facts.Namespaces)
        {
            if (facts.States.First(state => state.Namespace == space.Name).Omissions.Count < Math.Max(1, space.Takers))
                yield return new(CheckResult.Skipped, $"namespace {space.Name}", "Not all instances have reported.");
        }

        if (facts.Namespaces.Count == 0 || facts.WhyNamespacesAreMissing is not null)
            yield return new(CheckResult.Skipped, "namespaces", facts.WhyNamespacesAreMissing ?? "There is none.");

        static string NamesOf(IEnumerable<(string Instance, List<string>? Omissions)> some) =>
            Join(some.Select(one => one.Instance));
    }

    private static IEnumerable<CheckResult> Storage(DoctorFacts facts)
    {
        var limit = facts.Members.Min(member => member.ValueLimitBytes);
        var capacity = limit is null || facts.States.All(HasDatabase)
            ? null
            : new CheckResult(CheckResult.Note, "store", $"Its smallest member has room for {limit >> 20} MiB.");
        return Reported(facts, "storage").Concat(capacity is null ? [] : [capacity]);
    }

    private static IEnumerable<CheckResult> Redundancy(DoctorFacts facts)
    {
        const string Advice = "Run at least three, on separate machines, and add them while the existing one runs:"
            + $" {Page}#4-start-three-nodes.";
        var voters = facts.Store.Members.Count(member => !member.IsLearner);
        var absent = facts.Store.Members.Count(member => !member.IsLearner && facts.Store.IsAbsent(member));
        if (voters == 0)
            yield return new(CheckResult.Skipped, "store", "It did not list its members.");
        else if (voters < MinInstances)
            yield return new(CheckResult.Problem, "store", $"It has {voters} of at least 3 voters.", Advice);
        else if (voters - absent - 1 <= voters / 2)
            yield return new(CheckResult.Problem, "store", "One more lost voter stops it.", "Start the missing ones.");
        foreach (var (instance, reason) in facts.Namespaces.SelectMany(one => one.Facts.Unreachable).Distinct())
        {
            const string Remedy = "Open its port to the other instances, or correct Divvy:Address.";
            yield return new(CheckResult.Problem, instance, $"It can take no shards: {reason}.", Remedy);
        }

        foreach (var (space, _) in facts.Namespaces.Where(one => one.Facts.Takers < 2))
            yield return new(CheckResult.Problem, $"namespace {space.Name}", "It has no second instance.", Advice);
        var instances = facts.States.SelectMany(state => state.Omissions);
        var unlisted = instances.Where(one => one.Omissions?.Contains(Omissions.NoListOfPeers) == true);
        if (Join(unlisted.Select(one => one.Instance)) is not "" and var names)
        {
            yield return new(
                CheckResult.Note,
                names,
                "Its peers are not a fixed list. If all nodes stop one by one, the restart needs the last one's disk.",
                "Stop them together, or list them in Peers: docs/operate/nodes.md#stopping-and-scaling-down.");
        }
    }

    private static IEnumerable<CheckResult> Backup(DoctorFacts facts)
    {
        const string Unseen = "Divvy cannot see its backups. Try a restore, and then pass --ignore backup.";
        foreach (var state in facts.States.Where(HasDatabase))
            yield return new(CheckResult.Skipped, $"the database of {state.Namespace}", Unseen);
        if (facts.States.Count > 0 && facts.States.All(HasDatabase))
            yield break;
        if (facts.IsOnEtcd)
        {
            yield return new(CheckResult.Skipped, "etcd", Unseen);
        }
        else if (!facts.Members.Any(member => member.SecondsSinceBackup < MaxBackupHours * 3600))
        {
            yield return new(
                CheckResult.Problem,
                "store",
                $"No member has sent a snapshot in the last {MaxBackupHours} hours, or since its start.",
                $"Schedule a backup, and run it once now: {Page}#5-schedule-backups.");
        }
    }

    private static IEnumerable<CheckResult> Alerts(DoctorFacts facts)
    {
        var unseen = facts.Servers.Where(server => !(server.Report.SecondsSinceScrape < MaxScrapeMinutes * 60));
        if (Join(unseen.Select(server => server.Report.Server)) is not "" and var names)
        {
            yield return new(
                CheckResult.Problem,
                names,
                $"Nothing has scraped its metrics in the last {MaxScrapeMinutes} minutes, so no alert can fire.",
                $"Have Prometheus scrape /metrics, and load the rules: {Page}#6-load-the-alerts.");
        }

        foreach (var (name, reason) in facts.MissingServers)
            yield return new(CheckResult.Skipped, name, reason);
    }

    private static bool HasDatabase(StateFacts state) => state.Storage.Database is not null;

    private static string Join(IEnumerable<string> names) =>
        string.Join(", ", names.Distinct().Order(StringComparer.Ordinal));
}
