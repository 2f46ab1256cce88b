using Divvy.Access.Roles;
using Divvy.Coordination.History.Views;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Safety;

namespace Divvy.Coordination.Admin;

/// <summary>Gathers what <see cref="DeployCheck"/> needs.</summary>
internal sealed class SafetyAdmin(AdminServices services)
{
    public async Task<StoreFacts> ProbeAsync(CancellationToken cancellationToken)
    {
        var facts = await new StoreProbe(services.Store, services.Options, services.Time).ReadAsync(cancellationToken)
            .ConfigureAwait(false);
        var snapshot = services.Mirror.Current;
        var candidates = snapshot.Names.SelectMany(name => snapshot.Get(name).Candidates.Values);
        facts = facts with { Servers = [.. candidates.Select(candidate => candidate.Server).Distinct()] };
        facts = facts with { WentBack = services.Mirror.StoreWentBack, Conflict = services.Conflict };
        return services.Mirror.IsSynced ? facts : facts with { Failure = facts.Failure ?? "it was not read yet" };
    }

    /// <summary>For one namespace, or with null for all that the caller may view.</summary>
    public async Task<DeployVerdict> JudgeAsync(Caller caller, string? name, CancellationToken cancellationToken)
    {
        var store = await ProbeAsync(cancellationToken).ConfigureAwait(false);
        var (spaces, history) = (SpacesOf(caller, name), new HistoryReader(services.History));
        if (name is null && spaces.Count == 0 && FindHidden(caller).Any())
            return Unknown("deploy", "you may see none of the namespaces");
        var failures = from space in spaces
                       from failing in history.FindFailing(services.Mirror.Current.Get(space.Name))
                       select (space.Name, failing);
        var verdict = FailureVerdict.Add(DeployCheck.Judge(store, spaces), failures);
        return FailureVerdict.Add(verdict, FindWarnings(store, spaces.Select(space => space.Name)));
    }

    /// <inheritdoc cref="StateWarnings"/>
    public List<DeployReason> FindWarnings(StoreFacts store, IEnumerable<string> names)
    {
        var snapshot = services.Mirror.Current;
        return StateWarnings.Of(store, [.. names.Select(snapshot.Find).OfType<NamespaceSnapshot>()], services.History);
    }

    /// <summary>The same for stopping the instances, servers or members in a comma-separated list.</summary>
    /// <exception cref="AdminException">400: the list is empty. 404: a name is unknown.</exception>
    public async Task<DeployVerdict> JudgeStopAsync(
        Caller caller, string? name, string? list, CancellationToken cancellationToken)
    {
        var names = (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .ToHashSet(StringComparer.Ordinal);
        if (names.Count == 0)
            throw AdminException.BadRequest("names is missing: list instances, servers or members, as in names=a,b");
        var store = await ProbeAsync(cancellationToken).ConfigureAwait(false);
        if (name is null && FindHidden(caller).Any(space => space.Instances.Keys.Any(one => names.Contains(one.Value))))
            return Unknown($"stop {NameList.Of([.. names])}", "that affects a namespace which you may not see");
        var judge = new StopCheck(store, SpacesOf(caller, name), names);
        // While the store fails, the answer is no, and the list of names may be incomplete.
        if (store.Failure is null && names.Except(judge.Known).ToList() is { Count: > 0 } unknown)
        {
            throw AdminException.NotFound(
                $"no running instance or server, and no member of the store, is named {NameList.Of(unknown)};"
                    + $" known names: {NameList.Of([.. judge.Known])}");
        }
        return judge.Judge();
    }

    private static DeployVerdict Unknown(string action, string reason) => DeployCheck.Conclude(
        [new(DeployVerdict.No, $"{reason}, so use a token with the role monitor there")], action, whySafe: "");

    private IEnumerable<NamespaceSnapshot> FindHidden(Caller caller)
    {
        var snapshot = services.Mirror.Current;
        return snapshot.Names.Where(one => !caller.May(AccessRole.Monitor, one)).Select(snapshot.Get);
    }

    private List<NamespaceFacts> SpacesOf(Caller caller, string? name)
    {
        var snapshot = services.Mirror.Current;
        var spaces = name is null
            ? snapshot.Names.Where(one => caller.May(AccessRole.Monitor, one)).Select(snapshot.Get)
            : [services.Find(name)];
        var now = services.Time.GetUtcNow();
        return [.. spaces.Select(space => NamespaceFacts.Of(space, services.Health.At(space.Name), snapshot, now))];
    }
}
