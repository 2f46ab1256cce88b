using System.Collections.Concurrent;
using Divvy.Client.Hosting;
using Divvy.Client.Storage.Leases;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>Loads the values of a shard that arrives, and flushes those of a shard that leaves. Thread-safe.</summary>
internal sealed class ShardLifecycle(OpenShards shards, ServerEngine servers)
{
    private readonly ShardNotes notes = new();
    private readonly ConcurrentDictionary<ShardId, ShardArrival> arrivals = [];

    public long PreloadedBytes => arrivals.Sum(arrival => arrival.Value.PreloadedBytes);

    private EngineClient Client => shards.Client;

    /// <inheritdoc cref="ShapeGuard.RequireAsync"/>
    public Task AdmitAsync(ShardContext shard, CancellationToken cancellationToken) =>
        shards.ShapeGuard?.RequireAsync(shard, cancellationToken) ?? Task.CompletedTask;

    /// <summary>Does what can be done while the former owner still serves the shard.</summary>
    public async Task PrepareAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        notes.Expect(shard);
        if (Client.IsDatabase)
        {
            await Client.AwaitAsync(shard, () =>
            {
                Client.Guard?.Require();
                return servers.ReleaseAsync(shard.Namespace, cancellationToken);
            }, cancellationToken).ConfigureAwait(false);
        }

        // Values in this process are counted in a moment, once the shard is claimed.
        if (shards.Budget is null && Client.FindTable(shard.Namespace) is null)
        {
            var tenancy = await AwaitTenancyAsync(shard, cancellationToken).ConfigureAwait(false);
            var arrival = new ShardArrival(Client, shards.Options, shards.Resident) { Era = tenancy.Era };
            await arrival.PreloadAsync(shard, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            arrivals[shard.Shard] = arrival;
            return;
        }

        // A shard that cannot be read here stays where it is.
        await Client.AwaitAsync(
            shard, () => Client.Engine.ReadAsync(ShardClaim.Of(shard), [""], cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Claims and loads a shard that this instance now owns, in the place of any that overlap it.</summary>
    public async Task OpenAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        shards.Close(other => other.Shard.Range.Overlaps(shard.Range));
        arrivals.TryRemove(shard.Shard, out var arrival);
        var open = await LoadAsync(shard, arrival, cancellationToken).ConfigureAwait(false);
        // Requests that wait for a write are inside the shard, and the drop waits for them.
        shard.OwnershipEnded.Register(() => shards.Close(shard));
        Warm(open, notes.TakeKeys(shard));
    }

    /// <summary>Claims a shard, loads its values if they are resident, and adds it to the open shards.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="arrival">What was loaded while the shard was prepared, or null.</param>
    /// <param name="cancellation">Cancels the load.</param>
    public async Task<OpenShard> LoadAsync(ShardContext shard, ShardArrival? arrival, CancellationToken cancellation)
    {
        // These are read first, so that no value of an earlier era counts as one of this era.
        var storeEra = shards.StoreEra;
        var tenancy = await AwaitTenancyAsync(shard, cancellation).ConfigureAwait(false);
        await AdmitAsync(shard, cancellation).ConfigureAwait(false);
        // The former owner may have written by a later record.
        var refresh = shards.ShapeGuard?.RequireLatestAsync(shard, cancellation) ?? Task.CompletedTask;
        ShardValues values;
        WriteStamp claimed;
        if (shards.Budget is { } budget)
        {
            values = new ShardValues(shard.Shard.Value, long.MaxValue, new ResidentValues(), new KeyCache(budget));
            var claim = await Client.ClaimAsync(shard, cancellation).ConfigureAwait(false);
            claimed = claim.Own;
        }
        else
        {
            if (arrival?.Era != tenancy.Era)
                arrival = new ShardArrival(Client, shards.Options, shards.Resident);
            var note = notes.Find(shard.Shard);
            (values, claimed) = await arrival.LoadAsync(shard, note, cancellation).ConfigureAwait(false);
            values.Lender = MayBorrow(shard, values.LimitedBytes) ? shards.Resident : null;
        }

        await refresh.ConfigureAwait(false);
        // Only entities make the values of one shard depend on those of another.
        var bound = shards.CreateWorker is null ? Tenancy.BeforeLeases : tenancy;
        var open = new OpenShard(shard, values, claimed.Sequence, bound, shards) { StoreEra = storeEra };
        open.Worker = shards.CreateWorker?.Invoke(open);
        shards.Add(open, cancellation);
        open.Worker?.Start();
        return open;
    }

    /// <summary>Takes the note in which a shard's former owner says what to load.</summary>
    public void Receive(ShardId shard, byte[] bytes)
    {
        StoreNote note;
        try
        {
            note = StoreNote.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            // The shard starts without it.
            return;
        }

        if (!notes.TryAdd(shard, note) && shards.FindAny(open => open.Shard.Shard == shard) is { } late)
            Warm(late, note.Keys);
    }

    /// <summary>Waits for the writes that nobody awaits, but no longer than the write timeout for each step.</summary>
    public async Task FlushAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        if (shards.Find(shard.Range.Start) is not { } open)
            return;
        await WaitAsync(open.Loader?.Turns ?? Task.CompletedTask).ConfigureAwait(false);
        open.WriteDeferred();
        // The next owner's clock may be behind this one, and would bring back what has just expired.
        open.Expire();
        await WaitAsync(open.Written).ConfigureAwait(false);

        async Task WaitAsync(Task task) =>
            await task.WaitAsync(shards.Options.WriteTimeout, shards.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Closes a shard that is to move, and tells the next owner what to load.</summary>
    public async Task HandOffAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        await FlushAsync(shard, cancellationToken).ConfigureAwait(false);
        var note = shards.Find(shard.Range.Start)?.WriteNote();
        shards.Close(shard);
        if (note is null)
            return;
        if (shards.Budget is null)
        {
            await (shard.SendStoreNote?.Invoke(note.ToByteArray()) ?? Task.CompletedTask).ConfigureAwait(false);
            return;
        }

        // Warm keys are useful whenever they arrive, and also here, after a split or a cancelled move.
        notes.Keep(shard, note);
        _ = shard.SendStoreNote?.Invoke(note.ToByteArray());
    }

    /// <summary>Closes a shard, and forgets what was prepared for it.</summary>
    public void Drop(ShardContext shard)
    {
        shards.Close(shard);
        arrivals.TryRemove(shard.Shard, out _);
        notes.Remove(shard.Shard);
    }

    /// <summary>Forgets preloaded values that have become stale. Call it once a second.</summary>
    public void Tick()
    {
        foreach (var stale in arrivals.Where(arrival => !arrival.Value.Tick()))
            arrivals.TryRemove(stale);
    }

    private Task<Tenancy> AwaitTenancyAsync(ShardContext shard, CancellationToken cancellationToken) =>
        Client.Guard is { } guard
            ? Client.AwaitAsync(shard, () => new ValueTask<Tenancy>(guard.Require()), cancellationToken)
            : Task.FromResult(Tenancy.BeforeLeases);

    /// <summary>With a database, the instances know how much all of them hold, and a new cluster forgets which shards
    /// a split has created. Otherwise a shard borrows only if its share may never have applied to its values.</summary>
    private bool MayBorrow(ShardContext shard, long bytes)
    {
        if (Client.Guard is not null)
            return true;
        var share = shards.Options.ShareOf(shard.Range);
        return Succession.HasCreated(shard.Shard, shard.Range) || bytes - share > SpaceUse.ReserveOf(share);
    }

    private static void Warm(OpenShard shard, IEnumerable<string> keys)
    {
        if (shard.Loader is { } loader)
            _ = loader.WarmAsync(keys.Where(key => shard.Shard.Range.Contains(KeyHash.Of(key))), shard.Time);
    }
}
