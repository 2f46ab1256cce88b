using Divvy.Client.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>The notes that former owners have left for shards that are about to be activated here. It holds at most one
/// for each shard that this instance prepares or releases. Thread-safe.</summary>
internal sealed class ShardNotes
{
    private readonly Lock gate = new();
    private readonly Dictionary<ShardId, (HashRange Range, StoreNote? Note)> notes = [];

    public void Expect(ShardContext shard) => Keep(shard, null);

    public void Keep(ShardContext shard, StoreNote? note)
    {
        lock (gate)
            notes[shard.Shard] = (shard.Range, note);
    }

    /// <summary>False: no note is expected for the shard.</summary>
    public bool TryAdd(ShardId shard, StoreNote note)
    {
        lock (gate)
        {
            if (!notes.TryGetValue(shard, out var expected))
                return false;
            notes[shard] = (expected.Range, note);
            return true;
        }
    }

    public StoreNote? Find(ShardId shard)
    {
        lock (gate)
            return notes.GetValueOrDefault(shard).Note;
    }

    /// <summary>The keys in the notes of a shard and of those that it replaces. Its own note is removed.</summary>
    public IEnumerable<string> TakeKeys(ShardContext shard)
    {
        lock (gate)
        {
            var found = notes.Values.Where(one => one.Note is not null && one.Range.Overlaps(shard.Range)).ToList();
            notes.Remove(shard.Shard);
            return found.SelectMany(one => one.Note!.Keys);
        }
    }

    public void Remove(ShardId shard)
    {
        lock (gate)
            notes.Remove(shard);
    }
}
