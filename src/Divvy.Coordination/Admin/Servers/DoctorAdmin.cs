using Divvy.Access.Roles;
using Divvy.Coordination.Doctor;
using Divvy.Coordination.Safety;
using Divvy.Coordination.Servers;
using Divvy.Ownership.Layout;

namespace Divvy.Coordination.Admin;

/// <summary>Gathers what <see cref="Diagnosis"/> needs, within 8 seconds. Thread-safe.</summary>
internal sealed class DoctorAdmin(AdminServices services)
{
    private static readonly TimeSpan MetricsTimeout = TimeSpan.FromSeconds(4);

    private readonly Survey survey = new(services.Store, services.Layout, services.Time);
    private readonly Lock gate = new();
    private Task<DoctorFacts>? gathering;

    /// <summary>Checks the cluster, and the namespaces that the caller may view.</summary>
    public async Task<DoctorReport> CheckAsync(Caller caller, CancellationToken cancellationToken)
    {
        Task<DoctorFacts> shared;
        // A survey writes to the store, so concurrent callers share one.
        lock (gate)
            shared = gathering = gathering is { IsCompleted: false } ? gathering : Task.Run(GatherAsync, default);
        var facts = await shared.WaitAsync(cancellationToken).ConfigureAwait(false);
        var snapshot = services.Mirror.Current;
        var names = snapshot.Names.ToLookup(name => caller.May(AccessRole.Monitor, name));
        facts = facts with
        {
            Namespaces =
            [
                .. from name in names[true]
                   let space = snapshot.Get(name)
                   let own = NamespaceFacts.Of(space, services.Health.At(name), snapshot, services.Time.GetUtcNow())
                   select (own, space.Config!),
            ],
            States =
            [
                .. from name in names[true]
                   let reader = services.History.Monitor(snapshot.Get(name))
                   select new StateFacts(name, reader.ReadEntities(), reader.ReadStorage(), services.Time.GetUtcNow())
                   {
                       EmptySettings = reader.ReadEmptySettings(),
                       Omissions = reader.ReadOmissions(),
                       Import = UnfinishedImport.Find(name, services.Mirror.Current.Get(name).Config?.Pauses ?? []),
                   },
            ],
            WhyNamespacesAreMissing = !services.Mirror.IsSynced ? "This server cannot read them from its store."
                : names[false].Count() is > 0 and var hidden
                    ? $"{caller.Name} lacks the role monitor in {hidden} of them."
                : null,
        };
        return new DoctorReport(Diagnosis.Of(facts), facts.Servers, facts.Members)
        {
            Production = ProductionChecks.Of(facts),
        };
    }

    /// <summary>Responds to the surveys of other servers until it is canceled.</summary>
    public Task RespondAsync(CancellationToken cancellationToken) =>
        survey.RespondAsync(services.Mirror, Report, cancellationToken);

    private ServerReport Report() => new(
        services.Options.ServerId,
        ServerVersion.Current,
        services.Time.GetUtcNow(),
        services.Options.Warnings?.Invoke() ?? [],
        services.Options.ReadOwnMember?.Invoke())
    {
        Zone = services.Options.Zone,
        Roles = services.Options.ReadRoles?.Invoke() ?? new RoleReport(0, 0),
        SecondsSinceScrape = (long?)services.Options.ReadScrapeAge?.Invoke()?.TotalSeconds,
    };

    private async Task<DoctorFacts> GatherAsync()
    {
        var own = Report();
        var ofEtcd = own.Member is null ? ReadEtcdAsync() : null;
        var ofHistory = services.Compaction.IsEnabled ? services.Compaction.MeasureAsync(default) : null;
        var facts = new DoctorFacts(await new SafetyAdmin(services).ProbeAsync(default).ConfigureAwait(false));
        var candidates = facts.Store.Servers;
        var ids = facts.Store.Members.Select(member => $"{member.Id:x}").ToList();
        var (servers, why) = facts.Store.Failure is null
            ? await survey.AskAsync(own, found => !MissingServers(found).Any()).ConfigureAwait(false)
            : ([new(own, 0, 0)], "The store does not respond.");
        var missing = MissingServers(servers).Select(name => (name, why)).ToList();
        if (ofEtcd is null ? ids.Count == 0 : candidates.Count == 0)
        {
            var unlisted = facts.Store.Failure is null ? "They cannot be listed until a namespace exists." : why;
            missing.Add(("other servers", unlisted));
        }
        facts = facts with { Servers = servers, MissingServers = missing };
        if (ofHistory is not null)
            facts = facts with { IsOnEtcd = true, EtcdHistory = await ofHistory.ConfigureAwait(false) };
        if (ofEtcd is not null)
            return WithEtcd(facts, ids, await ofEtcd.ConfigureAwait(false));
        var members = MembersOf(servers).ToList();
        return facts with
        {
            Members = members,
            MissingMembers = ids.Count == 0
                ? [("other members", "The store did not list them.")]
                : [.. Unreported(facts, ids, members).Select(name => (name, why))],
        };

        // Each member of the embedded store is in a server.
        IEnumerable<string> MissingServers(IReadOnlyList<ServerSample> found) =>
            candidates.Except(found.Select(server => server.Report.Server))
                .Union(ofEtcd is null ? Unreported(facts, ids, MembersOf(found)) : []);
    }

    private static IEnumerable<MemberReport> MembersOf(IEnumerable<ServerSample> servers) =>
        servers.Select(server => server.Report.Member).OfType<MemberReport>();

    private static IEnumerable<string> Unreported(
        DoctorFacts facts, List<string> ids, IEnumerable<MemberReport> reports) =>
        ids.Except(reports.Select(report => report.Id)).Select(facts.NameOf);

    private static DoctorFacts WithEtcd(DoctorFacts facts, List<string> ids, EndpointReading[] readings)
    {
        var members = readings.Select(one => one.Member).OfType<MemberReport>().DistinctBy(one => one.Id).ToList();
        var failed = readings.Where(one => one.Member is null).Select(one => (one.Endpoint, one.Failure)).ToList();
        var others = Unreported(facts, ids, members).ToList();
        return facts with
        {
            Members = members,
            MissingMembers = others.Count > failed.Count
                ? [.. failed, .. others.Select(name => (name, "No endpoint in --etcd returned its metrics."))]
                : failed,
        };
    }

    private Task<EndpointReading[]> ReadEtcdAsync() => Task.WhenAll(services.Store.Endpoints.Select(ReadEtcdAsync));

    private async Task<EndpointReading> ReadEtcdAsync(string endpoint)
    {
        if (services.Options.ReadEtcdMetrics is not { } read)
            return new(endpoint, null, "This server does not read etcd's metrics.");
        using var late = new CancellationTokenSource(MetricsTimeout, services.Time);
        try
        {
            var page = await read(endpoint, late.Token).ConfigureAwait(false);
            return new(endpoint, EtcdMetrics.Parse(page), "Its /metrics are not those of an etcd member.");
        }
        catch (HttpRequestException failure)
        {
            return new(endpoint, null, $"Its /metrics cannot be read ({failure.GetBaseException().Message}).");
        }
        catch (OperationCanceledException)
        {
            return new(endpoint, null, $"Its /metrics did not respond within {MetricsTimeout.TotalSeconds} s.");
        }
    }

    /// <summary>The member behind an endpoint of an external etcd or, without one, why it is unknown.</summary>
    private sealed record EndpointReading(string Endpoint, MemberReport? Member, string Failure);
}
