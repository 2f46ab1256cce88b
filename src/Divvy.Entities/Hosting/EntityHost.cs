using System.Runtime.CompilerServices;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Server;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Handles the requests for the entities of one namespace. Thread-safe.</summary>
internal sealed class EntityHost : IShardCallHandler<EntityRequest, EntityReply>
{
    private readonly EntityContext context;
    private readonly OpenShards shards;
    private readonly EventPolls polls;

    /// <summary>Create it before the first shard opens.</summary>
    public EntityHost(EntityContext context, OpenShards shards)
    {
        this.context = context;
        this.shards = shards;
        polls = new(context);
        shards.Shapes.CallSerializer = context.Transport.Serializer;
        shards.Shapes.Declare(() => EntityPlaces.OfHost(context));
        // Such an instance can get a shard although it has never replied to this one.
        var older = context.Transport.OlderInstances;
        shards.Shapes.OlderReleaseSeen = () => older.ObserveOwner(EntityRequest.RecordsProtocol);
        older.ReadRecordedMs = () => shards.Shapes.Record?.OlderReleaseUntilMs ?? 0;
        older.ReadVersion4Ms = () => shards.Shapes.Record?.Version4UntilMs ?? 0;
        context.Transport.Shapes.Hosted = shards.Shapes;
        var limiters = context.Effects.ToDictionary(
            one => one.Key, one => new EffectLimiter(one.Value.Options.MaxConcurrency, context.Transport.CountOwners));
        List<Projector> projectors = [.. context.Projections.Select(projection => new Projector(context, projection))];
        List<SourceHost> sources = [.. context.Sources.Select(source => new SourceHost(context, source))];
        shards.CreateWorker = shard => new EntityShard(context, shard, limiters, projectors, sources);
        var monitor = new EntityMonitor(context, () => Shards.Select(shard => shard.WorkCounter), projectors, sources);
        shards.Monitor.TakeEntitiesReport = () => monitor.Take(Shards.Min(shard => shard.KeySpace.Forecast()));
    }

    public IEnumerable<EntityShard> Shards => shards.All.Select(shard => (EntityShard)shard.Worker!);

    /// <summary>The handler of the calls, with the authorization of the hosted classes.</summary>
    public CallMethod ToCallMethod() => new CallMethod<EntityRequest, EntityReply>(this)
    {
        Guards = new EntityGuards(context.Types.Values, context.Sources.Select(source => source.Name)),
    };

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<EntityReply> HandleAsync(
        Shard shard, EntityRequest request, CancellationToken cancellationToken)
    {
        context.Transport.OlderInstances.Observe(request.Protocol);
        if (request.Protocol < EntityRequest.MarksProtocol && !shard.IsOfHost)
            request.Call?.Invocation?.LacksMarks = true;
        EntityTurn? turn = null;
        EntityReply reply;
        try
        {
            if (request.Shapes != 0)
                await shards.Shapes.CatchUpAsync(request.Shapes, cancellationToken).ConfigureAwait(false);
            var caller = new TurnCaller(shard, cancellationToken);
            if (shards.HasEnded(request.Era))
            {
                reply = EntityReply.OfEndedEra();
            }
            else if (!request.Journal.IsEmpty && !shard.IsOfHost)
            {
                reply = EntityReply.Failed(Outcome.Retry, "Only a host can send a journal, and only to the owner.");
            }
            else if (request is { Call: not null, HasWaitMs: false } && shard.Key is { } key)
            {
                var turns = EntitiesOf(Require(KeyHash.Of(key), request)).Turns;
                turn = turns.NewTurn(request.Type, key, new CallSource(request), caller);
                reply = await CallAsync(turns, turn, request.Call).ConfigureAwait(false);
            }
            else
            {
                reply = await HandleOtherAsync(shard, request, caller).ConfigureAwait(false);
            }
        }
        catch (ShardStoreException failure)
        {
            reply = EntityReply.Of(failure);
            // A turn that has left its mark is finished later.
            reply.MayHaveRun = turn is { HasBegunMark: true } or { Calls.HasEffects: true };
            // Work that may have had effects waits for the end of a pause instead, so that it can complete.
            var isStart = request.Call is not null || request.Record?.Begin is not null;
            reply.HasNotBegun = failure.AwaitsResume && isStart && turn?.Calls is null;
            reply.AwaitsResume = reply.HasNotBegun && shards.IsPauseFresh;
        }

        if (request.Call is not null || request.Delivery is not null || request.HasEventsAfter)
            reply.Shapes = shards.Shapes.Record?.Revision ?? 0;
        reply.Protocol = EntityRequest.CurrentProtocol;
        return reply;
    }

    private static EntityShard EntitiesOf(OpenShard shard) => (EntityShard)shard.Worker!;

    private static EntityReply NeedsUpgrade() =>
        EntityReply.Failed(Outcome.Unavailable, "The owner needs an upgrade for this request.");

    private static EntityReply Exists(OpenShard shard, StateKey state)
    {
        using var view = shard.View();
        return new() { Exists = view.Stored(state) is not null };
    }

    private static ValueTask<EntityReply> CallAsync(TurnRunner turns, EntityTurn turn, Call call)
    {
        turn.IsReadOnly = turn.Method?.IsReadOnly ?? call.Page is "";
        return turn.IsReadOnly || call.Page is not ""
            ? turns.RunAsync(turn, turn.Caller.Token)
            : new(new EntityReply { Outcome = Outcome.NeedsSlot });
    }

    /// <summary>Returns the shard of a hash, if it is in the request's era (D7 in docs/design/database.md).</summary>
    private OpenShard Require(ulong hash, EntityRequest request)
    {
        var open = shards.Require(hash);
        if (shards.Client.Guard?.HasEnded(open.Era) == true)
        {
            shards.Fence(open, null);
            throw new ShardStoreException(ShardStoreFailure.Unavailable, $"{open.Shard} is being loaded again.");
        }

        if (request.Era == open.Era || request.Era == 0 || open.Era == 0)
            return open;
        throw new ShardStoreException(
            ShardStoreFailure.Unavailable,
            $"{open.Shard} and its caller use different copies of the data, as they do briefly after a failover.");
    }

    private ValueTask<EntityReply> HandleOtherAsync(Shard shard, EntityRequest request, TurnCaller caller)
    {
        if (shard.Key is not { } key)
            return request.HasListFrom ? new(ListAsync(request, caller.Token)) : new(NeedsUpgrade());
        var open = Require(KeyHash.Of(key), request);
        return request switch
        {
            { Call: not null } => new(EntitiesOf(open).Waits.ReadAsync(key, request, caller)),
            { Delivery: not null } => new(EntitiesOf(open).Receiver.DeliverAsync(key, request, caller)),
            { HasFire: true } => EntitiesOf(open).Receiver.FireAsync(key, request.Fire, caller),
            { Record: { } operation } => new(EntitiesOf(open).Records.HandleAsync(key, operation, caller.Token)),
            { Probe: not null } => open.UseAsync(key, (key, request), Probes.Answer, caller.Token),
            { Exists: true, Type: EntityRequest.ShapesType } => new(DescribeShapes()),
            { Exists: true } => open.UseAsync(key, new StateKey(key, request.Type), Exists, caller.Token),
            { HasEventsAfter: true } => new(polls.ReadAsync(open, shard, request, caller.Token)),
            { AwaitProjections: true } => new(EntitiesOf(open).Projections.WaitAsync(request.Type, key, caller)),
            { Fill: { } fill } => new(FillRecords.HandleAsync(context, open, fill, caller.Token)),
            { Source: { } source } => new(EntitiesOf(open).Sources.HandleAsync(key, source, caller.Token)),
            { Part: { KindCase: not PartOperation.KindOneofCase.None } part } =>
                new(new StoredParts(context, open).HandleAsync(key, part, caller.Token)),
            _ => new(NeedsUpgrade()),
        };
    }

    private EntityReply DescribeShapes() => new() { Result = ByteString.CopyFrom(shards.Shapes.Record?.Pack() ?? []) };

    /// <summary>A shard that has moved here is not counted until it gets a key, or until its size matters.</summary>
    private long CountKeys(bool isNeeded)
    {
        foreach (var shard in isNeeded ? Shards : [])
            shard.KeySpace.Prepare();
        return context.KeySpace.CountOwn();
    }

    private async Task<EntityReply> ListAsync(EntityRequest request, CancellationToken cancellationToken)
    {
        var listing = EntitiesOf(Require(ShardScans.HashOf(request.ListFrom), request)).Listing;
        // A process that only asks for the owner's protocol names no class.
        if (request.Type is "")
            return new() { KeyBytes = CountKeys(request.CountsKeys) };
        var page = await listing.ReadAsync(request.Type, request.ListFrom, request.ListLimit, cancellationToken)
            .ConfigureAwait(false);
        return new() { Keys = { page.Keys }, Next = page.Next };
    }
}
