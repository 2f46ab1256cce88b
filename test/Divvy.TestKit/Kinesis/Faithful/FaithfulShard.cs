using System.Globalization;
using System.Numerics;
using System.Text.Json.Nodes;

namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>A shard of <see cref="FaithfulKinesis"/>, which locks it.</summary>
public sealed class FaithfulShard
{
    private const double BytesPerSecond = 2 << 20;
    private const int LargestAnswer = 10 << 20;

    private readonly List<(string Key, byte[] Data, DateTimeOffset Arrival)> records = [];
    private readonly CallRate reads = new(5);
    private readonly CallRate iterators = new(5);
    private readonly BigInteger first;
    private DateTimeOffset madeUpAt;

    internal FaithfulShard(int stream, int number, UInt128 start, UInt128 end, string[] parents)
    {
        (Id, Start, End, Parents) = ($"shardId-{number:D12}", start, end, parents);
        first = BigInteger.Pow(10, 55) + (BigInteger.Pow(10, 30) * stream) + (BigInteger.Pow(10, 20) * number);
    }

    public string Id { get; }

    /// <summary>Other readers use up its throughput.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>So many of the next reads find nothing although there are records further on.</summary>
    public int EmptyAnswers { get; set; }

    /// <summary>So many of the next answers have neither a next iterator nor children.</summary>
    public int MissingIterators { get; set; }

    /// <summary>Reads that were answered.</summary>
    public int Reads { get; private set; }

    /// <summary>Records in all answers.</summary>
    public int Served { get; private set; }

    internal UInt128 Start { get; }

    internal UInt128 End { get; }

    internal string[] Parents { get; }

    internal List<FaithfulShard> Children { get; } = [];

    private JsonObject Keys => new() { ["StartingHashKey"] = $"{Start}", ["EndingHashKey"] = $"{End}" };

    internal JsonObject Describe() => new()
    {
        ["ShardId"] = Id,
        ["ParentShardId"] = Parents.ElementAtOrDefault(0),
        ["AdjacentParentShardId"] = Parents.ElementAtOrDefault(1),
        ["HashKeyRange"] = Keys,
        ["SequenceNumberRange"] = new JsonObject
        {
            ["StartingSequenceNumber"] = $"{first}",
            ["EndingSequenceNumber"] = Children.Count > 0 ? NumberOf(records.Count) : null,
        },
    };

    internal JsonObject Put(string key, byte[] data, DateTimeOffset now)
    {
        records.Add((key, data, now));
        return new() { ["ShardId"] = Id, ["SequenceNumber"] = NumberOf(records.Count - 1) };
    }

    /// <summary>The index of the record that a new iterator points to.</summary>
    internal int Find(JsonNode call, DateTimeOffset now)
    {
        if (!iterators.Admits(now))
            throw Refusal.Throughput(Id);
        switch ((string)call["ShardIteratorType"]!)
        {
            case "TRIM_HORIZON":
                return 0;
            case "LATEST":
                return records.Count;
            case "AT_TIMESTAMP":
                var time = DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Round((double)call["Timestamp"]! * 1000));
                return time <= now
                    ? records.Count(record => record.Arrival < time)
                    : throw Refusal.Invalid("The timestampInMillis parameter cannot be greater than the currentTimestampInMillis.");
            case var type:
                var index = BigInteger.Parse((string)call["StartingSequenceNumber"]!, CultureInfo.InvariantCulture) - first - 1;
                return index >= 0 && index < records.Count
                    ? (int)index + (type == "AFTER_SEQUENCE_NUMBER" ? 1 : 0)
                    : throw Refusal.Invalid("StartingSequenceNumber is invalid because it did not come from this stream.");
        }
    }

    internal JsonObject Read(int next, int limit, DateTimeOffset now, Func<int, string> iteratorAt)
    {
        if (IsThrottled || now < madeUpAt || !reads.Admits(now))
            throw Refusal.Throughput(Id);
        if (EmptyAnswers > 0 && next < records.Count)
            (EmptyAnswers, limit) = (EmptyAnswers - 1, 0);
        var (found, bytes) = (new JsonArray(), 0);
        for (; next < records.Count && found.Count < limit && bytes + records[next].Data.Length <= LargestAnswer; next++)
        {
            var (key, data, arrival) = records[next];
            bytes += key.Length + data.Length;
            found.Add(new JsonObject
            {
                ["SequenceNumber"] = NumberOf(next),
                ["PartitionKey"] = key,
                ["Data"] = JsonValue.Create(data),
                ["ApproximateArrivalTimestamp"] = arrival.ToUnixTimeMilliseconds() / 1000.0,
            });
        }

        (Reads, Served, madeUpAt) = (Reads + 1, Served + found.Count, now.AddSeconds(bytes / BytesPerSecond));
        var behind = next < records.Count ? Math.Max(1, (long)(now - records[next].Arrival).TotalMilliseconds) : 0;
        var answer = new JsonObject { ["Records"] = found, ["MillisBehindLatest"] = behind };
        if (MissingIterators > 0)
            MissingIterators--;
        else if (next < records.Count || Children.Count == 0)
            answer["NextShardIterator"] = iteratorAt(next);
        else
            answer["ChildShards"] = new JsonArray([.. Children.Select(child => child.AsChild())]);
        return answer;
    }

    private string NumberOf(int index) => $"{first + 1 + index}";

    private JsonObject AsChild() => new()
    {
        ["ShardId"] = Id,
        ["ParentShards"] = new JsonArray([.. Parents.Select(parent => (JsonNode)parent)]),
        ["HashKeyRange"] = Keys,
    };
}
