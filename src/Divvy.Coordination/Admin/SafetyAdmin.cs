using Divvy.Access.Roles;
using Divvy.Coordination.History.Views;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Safety;

namespace Divvy.Coordination.Admin;

/// <summary>Gathers what <see cref="DeployJudge"/> needs.</summary>
internal sealed class SafetyAdmin(AdminServices services)
{
    public async Task<StoreFacts> ProbeAsync(CancellationToken cancellationToken)
    {
        var facts = await new StoreProbe(services.Store, services.Options, services.Time).ReadAsync(cancellationToken)
            .ConfigureAwait(false);
        return services.Mirror.IsSynced ? facts : facts with { Failure = facts.Failure ?? "it was not read yet" };
    }

    /// <summary>For one namespace, or with null for all that the caller may view.</summary>
    public async Task<DeployVerdict> JudgeAsync(Caller caller, string? name, CancellationToken cancellationToken)
    {
        var store = await ProbeAsync(cancellationToken).ConfigureAwait(false);
        var snapshot = services.Mirror.Current;
        var spaces = name is null
            ? snapshot.Names.Where(one => caller.May(AccessRole.View, one)).Select(snapshot.Get)
            : [services.Find(name)];
        var verdict = DeployJudge.Judge(
            store, spaces.Select(space => NamespaceFacts.Of(space, services.Health.At(space.Name), snapshot)));
        return FailureVerdict.Add(verdict, FindFailing(spaces));
    }

    public List<(string Space, FailingView Failing)> FindFailing(IEnumerable<NamespaceSnapshot> spaces) =>
    [
        .. from space in spaces
           from failing in new HistoryReader(services.History).FindFailing(space)
           select (space.Name, failing),
    ];
}
