using Divvy.Client.Storage;
using Divvy.Entities.Requests;
using Divvy.Entities.Scheduling;
using Divvy.Entities.Turns;

namespace Divvy.Entities.Hosting;

/// <summary>The entities of one shard, while its values are open in this instance. Thread-safe.</summary>
internal sealed class EntityShard : IShardWorker
{
    public EntityShard(EntityContext context, OpenShard shard)
    {
        Turns = new(context, shard);
        Records = new(context, shard);
        Scheduler = new(context, shard, new DueWork(context, shard, Turns));
    }

    public bool IsActive => !Scheduler.IsPaused;

    public TurnRunner Turns { get; }

    public RequestRecords Records { get; }

    public Scheduler Scheduler { get; }

    public void Start() => Scheduler.Run();

    public void NoteDue(StateKey key, long dueMs) => Scheduler.Add(key, dueMs);

    public void Tick()
    {
        Turns.Activations.Tick();
        // The alarm does not notice a step of the clock.
        Scheduler.Run();
    }

    /// <summary>The next owner does not wait for the objects to be discarded.</summary>
    public void Close() => ThreadPool.UnsafeQueueUserWorkItem(static self => self.Tick(), this, preferLocal: false);
}
