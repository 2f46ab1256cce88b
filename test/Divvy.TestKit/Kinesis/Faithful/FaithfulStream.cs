using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>A stream of <see cref="FaithfulKinesis"/>, which locks it.</summary>
internal sealed class FaithfulStream
{
    private const int PageSize = 3;

    private readonly DateTimeOffset created;
    private JsonObject[] listing = [];

    public FaithfulStream(string name, int number, int shards, DateTimeOffset created)
    {
        (Name, Number, this.created) = (name, number, created);
        var width = UInt128.MaxValue / (uint)shards;
        for (var shard = 0u; shard < shards; shard++)
            Add(width * shard, shard == shards - 1 ? UInt128.MaxValue : (width * (shard + 1)) - 1);
    }

    public string Name { get; }

    /// <summary>Tells it from all others, those of its name too.</summary>
    public int Number { get; }

    public List<FaithfulShard> Shards { get; } = [];

    public string Status { get; private set; } = "ACTIVE";

    /// <summary>When the change is done that is under way.</summary>
    public DateTimeOffset DoneAt { get; private set; }

    public void Begin(string status, DateTimeOffset doneAt)
    {
        RequireActive();
        (Status, DoneAt) = (status, doneAt);
    }

    /// <summary>Ends the change: only now do listings know of it.</summary>
    public void Settle() => (Status, listing) = ("ACTIVE", [.. Shards.Select(shard => shard.Describe())]);

    public FaithfulShard Shard(JsonNode? id) =>
        Shards.Find(shard => shard.Id == (string?)id) ?? throw Refusal.NotFound($"Shard {id} of stream {Name}");

    public JsonObject Describe() => new()
    {
        ["StreamName"] = Name,
        ["StreamARN"] = $"arn:aws:kinesis:us-east-1:123456789012:stream/{Name}",
        ["StreamStatus"] = Status,
        ["OpenShardCount"] = Shards.Count(shard => shard.Children.Count == 0),
        ["StreamCreationTimestamp"] = created.ToUnixTimeSeconds(),
    };

    public JsonObject List(int from) => new()
    {
        ["Shards"] = new JsonArray([.. listing.Skip(from).Take(PageSize).Select(shard => shard.DeepClone())]),
        ["NextToken"] = from + PageSize < listing.Length ? $"{Name}/{from + PageSize}" : null,
    };

    public JsonObject Put(JsonNode record, DateTimeOffset now)
    {
        var key = (string)record["PartitionKey"]!;
        var hash = record["ExplicitHashKey"] is { } given
            ? HashKey(given)
            : BinaryPrimitives.ReadUInt128BigEndian(MD5.HashData(Encoding.UTF8.GetBytes(key)));
        return Shards.Last(shard => shard.Start <= hash && hash <= shard.End)
            .Put(key, Convert.FromBase64String((string)record["Data"]!), now);
    }

    public void Split(JsonNode call)
    {
        var (parent, middle) = (Open(call["ShardToSplit"]), HashKey(call["NewStartingHashKey"]!));
        Add(parent.Start, middle - 1, parent);
        Add(middle, parent.End, parent);
    }

    public void Merge(JsonNode call)
    {
        var (one, other) = (Open(call["ShardToMerge"]), Open(call["AdjacentShardToMerge"]));
        Add(UInt128.Min(one.Start, other.Start), UInt128.Max(one.End, other.End), one, other);
    }

    private static UInt128 HashKey(JsonNode text) => UInt128.Parse((string)text!, CultureInfo.InvariantCulture);

    private void RequireActive()
    {
        if (Status != "ACTIVE")
            throw Refusal.InUse($"Stream {Name} not ACTIVE, instead in state {Status}.");
    }

    private FaithfulShard Open(JsonNode? id)
    {
        RequireActive();
        return Shard(id) is { Children: [] } open ? open : throw Refusal.Invalid($"Shard {id} has already been merged or split.");
    }

    private void Add(UInt128 start, UInt128 end, params FaithfulShard[] parents)
    {
        Shards.Add(new FaithfulShard(Number, Shards.Count, start, end, [.. parents.Select(parent => parent.Id)]));
        foreach (var parent in parents)
            parent.Children.Add(Shards[^1]);
    }
}
