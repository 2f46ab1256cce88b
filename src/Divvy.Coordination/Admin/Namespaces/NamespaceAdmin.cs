using System.Globalization;
using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Planning;
using Divvy.Ownership.Control;
using Divvy.Ownership.Mirror;

namespace Divvy.Coordination.Admin;

/// <summary>Lists, creates, changes and deletes namespaces, and previews their plans.</summary>
internal sealed class NamespaceAdmin(AdminServices services)
{
    /// <summary>Attempts against others who change the same configuration.</summary>
    private const int MaxAttempts = 5;

    public IReadOnlyList<NamespaceView> List()
    {
        var snapshot = services.Mirror.Current;
        return [.. snapshot.Names.Select(name => View(snapshot.Get(name)))];
    }

    public NamespaceView Get(string name) => View(services.Find(name));

    /// <exception cref="AdminException">400: bad settings; 409: it exists.</exception>
    public async Task<NamespaceView> CreateAsync(NamespaceCreate request, CancellationToken cancellationToken)
    {
        var config = NamespaceSettings.Create(request);
        var key = services.Layout.Namespace(request.Name!);
        var txn = EtcdTxn.If(EtcdCompare.Missing(key)).Then(EtcdOp.Put(key, StoreCodec.Encode(config)));
        var result = await services.Store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
        if (!result.Succeeded)
            throw AdminException.Conflict(Exists(request.Name!));
        await services.SeeAsync(result.Revision, cancellationToken).ConfigureAwait(false);
        await WaitUntilSavedAsync(request.Name!, grows: false, cancellationToken).ConfigureAwait(false);
        return Get(request.Name!);
    }

    /// <exception cref="AdminException">400: bad settings; 404: it does not exist; 409: it is being
    /// deleted, or cannot grow now.</exception>
    public Task<NamespaceView> ChangeAsync(string name, NamespaceChange change, CancellationToken cancellationToken) =>
        UpdateAsync(
            name,
            config => config.Deleting
                ? throw AdminException.Conflict($"the namespace {name} is being deleted")
                : NamespaceSettings.Change(services.Find(name) with { Config = config }, change),
            cancellationToken);

    /// <summary>Begins the removal: its shards close one by one, then everything of it goes.</summary>
    public Task<NamespaceView> DeleteAsync(string name, CancellationToken cancellationToken) =>
        UpdateAsync(name, config => config with { Deleting = true }, cancellationToken);

    public PlanView Preview(string name)
    {
        var space = services.Find(name);
        var health = services.Health.At(name);
        var input = Approvals.Hold(PlanningView.Of(space, health), space);
        var result = Planner.Plan(input);
        return Views.Of(space, input, result, PlanChecker.Check(input, result.Plan), health) with
        {
            Splits = [.. RangesView.Splits(space).Select(split => new PlanSplitView(
                split.Shard.Value, split.Boundary.ToString("x16", CultureInfo.InvariantCulture), split.Reason))],
        };
    }

    public async Task<NamespaceView> UpdateAsync(
        string name, Func<NamespaceConfig, NamespaceConfig> update, CancellationToken cancellationToken)
    {
        var key = services.Layout.Namespace(name);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var space = services.Find(name);
            var changed = update(space.Config!);
            // The mirror can be behind, so only the store can confirm that there is nothing to change.
            var txn = EtcdTxn.If(EtcdCompare.ModRevision(key).Equal(space.ConfigRevision.Value))
                .Then(changed == space.Config ? EtcdOp.Get(key) : EtcdOp.Put(key, StoreCodec.Encode(changed)))
                .Else(EtcdOp.Get(key));
            var result = await services.Store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
            if (result.Succeeded && changed == space.Config)
            {
                await WaitUntilSavedAsync(name, grows: false, cancellationToken).ConfigureAwait(false);
                return View(space);
            }
            if (result.Succeeded)
            {
                await services.SeeAsync(result.Revision, cancellationToken).ConfigureAwait(false);
                var view = View(services.Mirror.Current.Find(name) ?? space with { Config = changed });
                var grows = changed.GrowsTo != space.Config!.GrowsTo;
                await WaitUntilSavedAsync(name, grows, cancellationToken).ConfigureAwait(false);
                return view;
            }
            if (result.Range(0).First is { } newer)
                await services.SeeAsync(newer.ModRevision, cancellationToken).ConfigureAwait(false);
        }
        throw AdminException.Conflict($"the configuration of {name} keeps changing: try again");
    }

    private Task WaitUntilSavedAsync(string name, bool grows, CancellationToken cancellationToken) =>
        services.WaitUntilSaved?.Invoke(name, grows, cancellationToken) ?? Task.CompletedTask;

    private NamespaceView View(NamespaceSnapshot space) => Views.Of(space, services.Options) with
    {
        Paused = PauseView.WordOf(space.Config!.PausesAt(services.Time.GetUtcNow())),
    };

    private string Exists(string name) => services.Mirror.Current.Find(name)?.Config is { Deleting: true }
        ? $"the namespace {name} is still being deleted: wait until it is gone"
        : $"the namespace {name} exists: change it with 'divvy ns change {name}'";
}
