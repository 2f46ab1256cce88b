using Divvy.Client.Storage;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The entities of one shard, while its values are open in this instance. Thread-safe.</summary>
internal sealed class EntityShard : IShardWorker
{
    private readonly IReadOnlyDictionary<string, EffectLimiter> limiters;
    private readonly OpenShard shard;
    private readonly IdleSweep idle;

    public EntityShard(
        EntityContext context,
        OpenShard shard,
        IReadOnlyDictionary<string, EffectLimiter> limiters,
        IReadOnlyList<Projector> projectors,
        IReadOnlyList<SourceHost> sources)
    {
        this.limiters = limiters;
        this.shard = shard;
        Context = context;
        Turns = new(context, shard);
        Receiver = new(context, shard, Turns);
        Sources = new(context, shard, sources);
        idle = new(context, shard, Turns);
        Listing = new(shard);
        KeySpace = new(context, shard);
        Records = new(context, shard, KeySpace);
        Waits = new(context, shard, Turns);
        Projections = new(context, shard, projectors);
        Scheduler = new(context, shard, new DueWork(context, shard, Turns, new(context, shard, limiters)), Projections);
        WorkCounter = new(context, shard, Scheduler);
        FollowsChanges = projectors.Count > 0;
    }

    public EntityContext Context { get; }

    public bool IsActive => !Scheduler.IsPaused;

    public bool FollowsChanges { get; }

    public TurnRunner Turns { get; }

    public WorkReceiver Receiver { get; }

    public ShardSources Sources { get; }

    public KeyListing Listing { get; }

    public ShardKeySpace KeySpace { get; }

    public RequestRecords Records { get; }

    public OutcomePolls Waits { get; }

    public ShardProjections Projections { get; }

    public Scheduler Scheduler { get; }

    public WorkCounter WorkCounter { get; }

    /// <summary>How much background work it has started; null: some is running or due.</summary>
    public long? StartedIfIdle => Scheduler.StartedIfIdle + Projections.StartedIfIdle + idle.StartedIfIdle;

    public void Start()
    {
        Scheduler.Run();
        Projections.Tick();
        Sources.Tick(IsActive);
    }

    /// <summary>The mark of a turn is usually gone a moment later, so it is left to a scan.</summary>
    public void NoteDue(StateKey key, long dueMs)
    {
        if (!key.Name.EndsWith(BegunMark.Word, StringComparison.Ordinal) || ValueKinds.Of(key.Name) != ValueKind.Begun)
            Scheduler.Add(key, dueMs);
    }

    public void Complete(ShardTransaction transaction) => Projections.MarkChanges(transaction);

    public void NoteStored(StateKey key) => Projections.NoteStored(key);

    public async Task<bool> ChangeTimerAsync(OperatorTimer order)
    {
        var source = new TimerOrderSource(order.Name, order.Fires);
        var turn = Turns.NewTurn(order.Class, order.Key, source, default);
        var reply = await Turns.RunAsync(turn, default).ConfigureAwait(false);
        return reply.IsDone
            ? source.HasFoundTimer
            : throw new ShardStoreException(ShardStoreFailure.Unavailable, reply.Cause);
    }

    public Task<bool> RewriteAsync(StateKey key, StoredValue value, ValueRewriter rewriter) =>
        new EntityRewrite(shard, Turns, rewriter).RunAsync(key, value);

    public bool CallFailureHandler(ShardTransaction transaction, Address entity, Parked parked, long command) =>
        new DroppedWork(Context, transaction, entity, parked).CallHandler(command);

    public Task<OperatorResponse> ReviewAsync(OperatorPending order, IEnumerable<StateEntry> entries)
    {
        var selection = new PendingSelection(order, Context.NowMs);
        return order.Drops
            ? new PendingDrops(Context, shard, Turns, selection).DropAsync(entries)
            : selection.CountAsync(shard, entries);
    }

    public void Tick()
    {
        Turns.Activations.Tick();
        // The alarm does not notice a step of the clock.
        Scheduler.Run();
        Projections.Tick();
        Sources.Tick(IsActive);
        idle.StartIfDue();
        Context.KeySpace.Tick();
        foreach (var limiter in limiters.Values)
            limiter.Admit();
    }

    /// <summary>The next owner does not wait for the objects to be discarded.</summary>
    public void Close() => ThreadPool.UnsafeQueueUserWorkItem(static self => self.Tick(), this, preferLocal: false);
}
