using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using WorkAction = Divvy.Rpc.Sharding.OperatorWork.Types.Action;

namespace Divvy.Coordination.Admin;

/// <summary>Reads and changes the work of a namespace's entities for operators, through the shards' owners. Failures
/// are <see cref="AdminException"/>s. Thread-safe.</summary>
internal sealed class EntityAdmin(AdminServices services)
{
    /// <summary>A request that has taken this long returns a cursor.</summary>
    private static readonly TimeSpan PageTime = TimeSpan.FromSeconds(2);

    public async Task<EntityView> ShowAsync(string space, string type, string key, CancellationToken cancellationToken)
    {
        var hash = KeyHash.Of(key);
        List<ValueView> values = [];
        var omitted = 0;
        using var call = new OwnerCall(services, space, cancellationToken);
        // An older owner returns all values of the key, page by page.
        for (var next = OperatorProtocol.CursorAt(hash); next is not "";)
        {
            var scan = new OperatorScan { From = next, Limit = ValueBatch.MaxValues, Key = key, ShowsEntities = true };
            var response = await call.SendAsync(hash, new() { Scan = scan }, isIdempotent: true).ConfigureAwait(false);
            values.AddRange(response.Values.Where(value => EntityItem.IsShown(value.Name)).Select(ValueAdmin.ViewOf));
            omitted += response.Omitted;
            next = response.Next;
        }

        var view = EntityView.Of(type, values, omitted);
        if (!view.IsEmpty)
            return view;
        var others = string.Join(", ", values.Select(value => value.Name ?? "").Where(ValueNames.IsName).Take(5));
        var hint = others is "" ? "" : $"; the key has a state under the stored name {others}";
        throw AdminException.NotFound($"{type} '{key}' has no state, timers or messages{hint}");
    }

    /// <summary>A page of the matching work. It can exceed <paramref name="limit"/> by up to 1,000.</summary>
    public async Task<WorkPage> ListAsync(
        string space, WorkFilter filter, string? from, long limit, CancellationToken cancellationToken)
    {
        if (limit is < 1 or > ValueBatch.MaxValues)
            throw AdminException.BadRequest($"limit {limit} is not from 1 to {ValueBatch.MaxValues}");
        if (filter.State is not (WorkGroup.Parked or WorkGroup.Retrying or WorkGroup.Waiting))
            throw AdminException.BadRequest($"state '{filter.State}' is not parked, retrying or waiting");
        List<EntityItem> items = [];
        var next = await WalkAsync(space, OrderOf(WorkAction.List, filter), from, Take, cancellationToken)
            .ConfigureAwait(false);
        return new(items, next);

        bool Take(OperatorResponse response)
        {
            items.AddRange(response.Values.Select(ValueAdmin.ViewOf).Select(EntityView.ItemOf).OfType<EntityItem>());
            return items.Count < limit;
        }
    }

    /// <summary>Retries the matching parked work, or drops it with its handlers, for about two seconds.</summary>
    public async Task<WorkChanged> ChangeAsync(
        string space, WorkFilter filter, bool drops, string? from, CancellationToken cancellationToken)
    {
        if (drops)
        {
            var dropped = await new DropAdmin(services, skipsHandler: false)
                .DropAllAsync(space, filter, from, cancellationToken).ConfigureAwait(false);
            return new(dropped.Count, dropped.Next);
        }

        var count = 0L;
        var order = OrderOf(WorkAction.Retry, filter with { State = WorkGroup.Parked });
        var next = await WalkAsync(space, order, from, Count, cancellationToken).ConfigureAwait(false);
        return new(count, next);

        bool Count(OperatorResponse response)
        {
            count += response.Changed;
            return true;
        }
    }

    public async Task ChangeTimerAsync(
        string space, string type, string key, string name, bool fires, CancellationToken cancellationToken)
    {
        var request = new OperatorRequest { Timer = new() { Class = type, Key = key, Name = name, Fires = fires } };
        using var call = new OwnerCall(services, space, cancellationToken);
        var response = await call.SendAsync(KeyHash.Of(key), request, isIdempotent: false).ConfigureAwait(false);
        if (!response.Existed)
            throw AdminException.NotFound($"{type} '{key}' has no timer '{name}'");
    }

    public async Task MoveCheckpointAsync(
        string space, string key, string action, long? offset, CancellationToken cancellationToken)
    {
        var order = new OperatorCheckpoint { Key = key, Epoch = Random.Shared.NextInt64() };
        order.Action = action switch
        {
            "rewind" => OperatorCheckpoint.Types.Action.Rewind,
            "skip" => OperatorCheckpoint.Types.Action.Skip,
            "replay" => OperatorCheckpoint.Types.Action.Replay,
            _ => throw AdminException.BadRequest($"'{action}' is not an action: use rewind, skip or replay"),
        };
        if (offset >= 0)
            order.Offset = offset.Value;
        else if (offset is not null || action != "replay")
            throw AdminException.BadRequest("the query needs an offset= that is not negative");
        using var call = new OwnerCall(services, space, cancellationToken);
        var response = await call.SendAsync(KeyHash.Of(key), new() { Checkpoint = order }, isIdempotent: false)
            .ConfigureAwait(false);
        if (!response.Existed)
            throw AdminException.NotFound($"{space} has never read the partition {key}");
    }

    /// <summary>How much of the existing entities each projection has copied, from 0 to 1.</summary>
    public async Task<Dictionary<string, double>> ReadProgressAsync(string space, CancellationToken cancellationToken)
    {
        var page = await new ValueAdmin(services)
            .ListAsync(space, FillRecord.Key, null, ValueBatch.MaxValues, cancellationToken).ConfigureAwait(false);
        Dictionary<string, double> progress = [];
        foreach (var value in page.Values)
        {
            if (ValueNames.Parse(value.Name) is ("", ValueKind.Fill, var name))
                progress[name] = FillRecord.Parser.ParseFrom(value.Bytes).Progress;
        }

        return progress;
    }

    public static OperatorWork OrderOf(WorkAction action, WorkFilter filter) => new()
    {
        Action = action,
        State = filter.State,
        Class = filter.Class,
        Method = filter.Method,
        Cause = filter.Cause,
        UntilMs = filter.UntilMs,
    };

    /// <summary>Sends an order for parked or other listed work to one owner after the other.</summary>
    public Task<string?> WalkAsync(
        string space, OperatorWork order, string? from, Func<OperatorResponse, bool> take, CancellationToken cancel) =>
        WalkAsync(space, cursor => new() { Work = new(order) { From = cursor } }, from, take, cancel);

    /// <summary>Sends an order to one owner after the other, and returns where to continue; null: nowhere.</summary>
    /// <param name="space">The namespace.</param>
    /// <param name="requestAt">Makes the order for a cursor. Repeating it does no harm.</param>
    /// <param name="from">The cursor of an earlier call; null: the start.</param>
    /// <param name="take">Gets each response, and returns whether it wants more.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public async Task<string?> WalkAsync(
        string space,
        Func<string, OperatorRequest> requestAt,
        string? from,
        Func<OperatorResponse, bool> take,
        CancellationToken cancellationToken)
    {
        var cursor = string.IsNullOrEmpty(from) ? OperatorProtocol.CursorAt(0) : ValueCursor.Decode(from);
        var began = services.Time.GetTimestamp();
        using var call = new OwnerCall(services, space, cancellationToken);
        while (true)
        {
            var hash = OperatorProtocol.HashOf(cursor)!.Value;
            var response = await call.SendAsync(hash, requestAt(cursor), isIdempotent: true).ConfigureAwait(false);
            var wantsMore = take(response);
            if (response.Next is "")
                return null;
            if (!wantsMore || services.Time.GetElapsedTime(began) >= PageTime)
                return ValueCursor.Encode(response.Next);
            cursor = response.Next;
        }
    }
}
