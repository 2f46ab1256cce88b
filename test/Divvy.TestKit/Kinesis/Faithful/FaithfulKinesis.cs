using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;

namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>Kinesis with what its API reference says and emulators leave out, behind its JSON protocol: as the handler of
/// a client in virtual time, or on a port (<see cref="FaithfulServer"/>). Thread-safe.</summary>
/// <remarks>Always: five reads, five iterators and 2 MiB a second for a shard; an account's calls a second; iterators that
/// expire; times refused that have not come; listings in pages; changes that take time, and that readers meet before
/// listings have them. When told: a clock that is off, an outage, lost answers, and what <see cref="FaithfulShard"/> can be
/// told. Writes are not limited, and enhanced fan-out is <see cref="FanOutServer"/>'s.</remarks>
public sealed class FaithfulKinesis(TimeProvider time) : HttpMessageHandler
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, FaithfulStream> streams = [];
    private readonly List<(FaithfulStream Stream, FaithfulShard Shard, int Next, DateTimeOffset Given)> iterators = [];
    private readonly Dictionary<string, CallRate> account = new()
    {
        ["CreateStream"] = new(5),
        ["DeleteStream"] = new(5),
        ["SplitShard"] = new(5),
        ["MergeShards"] = new(5),
        ["DescribeStreamSummary"] = new(20),
    };

    private int created;

    /// <summary>By how much its clock is ahead of its clients'.</summary>
    public TimeSpan ClockOffset { get; set; }

    /// <summary>How long creating, deleting, splitting and merging take.</summary>
    public TimeSpan ChangeTime { get; set; }

    /// <summary>Whether the first answer of every shard lacks its iterator, and its first one with records is empty.</summary>
    public bool HasQuirks { get; init; }

    public bool IsDown { get; set; }

    /// <summary>So many of the next calls are carried out, and answered with an internal failure.</summary>
    public int LostAnswers { get; set; }

    /// <summary>The names of the streams that are found only by their ARNs.</summary>
    public ConcurrentDictionary<string, bool> OfAnotherAccount { get; } = [];

    /// <summary>The types of all errors that it has answered.</summary>
    public ConcurrentQueue<string> Refusals { get; } = new();

    private DateTimeOffset Now => time.GetUtcNow() + ClockOffset;

    public FaithfulShard Shard(string stream, int number)
    {
        lock (gate)
            return streams[stream].Shards[number];
    }

    /// <summary>Writes a record to a shard, whatever its key, and also in an outage.</summary>
    public void Put(FaithfulShard shard, byte[] data)
    {
        lock (gate)
            shard.Put("key", data, Now);
    }

    internal (int Status, string Body, DateTimeOffset Date) Answer(string target, JsonNode call)
    {
        lock (gate)
        {
            var answer = Try(target.Split('.')[^1], call);
            if (LostAnswers == 0)
                return (answer.Status, answer.Body.ToJsonString(), Now);
            LostAnswers--;
            return (500, """{"__type":"InternalFailure"}""", Now);
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var call = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken))!;
        var (status, body, date) = Answer(request.Headers.GetValues("X-Amz-Target").Single(), call);
        return new HttpResponseMessage((HttpStatusCode)status)
        {
            Content = new StringContent(body),
            Headers = { Date = DateTimeOffset.FromUnixTimeSeconds(date.ToUnixTimeSeconds()) },
        };
    }

    private (int Status, JsonObject Body) Try(string operation, JsonNode call)
    {
        foreach (var stream in streams.Values.Where(stream => stream.Status != "ACTIVE" && stream.DoneAt <= Now).ToList())
        {
            if (stream.Status == "DELETING")
                streams.Remove(stream.Name);
            stream.Settle();
        }

        try
        {
            if (IsDown)
                throw new Refusal("ServiceUnavailable", "The service is unavailable.", 503);
            if (account.TryGetValue(operation, out var rate) && !rate.Admits(Now))
                throw new Refusal("LimitExceededException", "Rate exceeded.");
            return (200, CarryOut(operation, call));
        }
        catch (Refusal refusal)
        {
            Refusals.Enqueue(refusal.Type);
            return (refusal.Status, new() { ["__type"] = refusal.Type, ["message"] = refusal.Message });
        }
    }

    private JsonObject CarryOut(string operation, JsonNode call) => operation switch
    {
        "CreateStream" => Create((string)call["StreamName"]!, (int)call["ShardCount"]!),
        "DeleteStream" => Change(Stream(call), "DELETING"),
        "SplitShard" => Change(Stream(call), "UPDATING", stream => stream.Split(call)),
        "MergeShards" => Change(Stream(call), "UPDATING", stream => stream.Merge(call)),
        "DescribeStreamSummary" => new() { ["StreamDescriptionSummary"] = Stream(call).Describe() },
        "ListShards" => List(call),
        "PutRecord" => Stream(call).Put(call, Now),
        "PutRecords" => new()
        {
            ["Records"] = new JsonArray([.. call["Records"]!.AsArray().Select(record => Stream(call).Put(record!, Now))]),
        },
        "GetShardIterator" => Position(Stream(call), call),
        "GetRecords" => Read(call),
        _ => throw new Refusal("UnknownOperationException", operation),
    };

    private FaithfulStream Stream(JsonNode call) => Permitted(Named((string)call["StreamName"]!), call);

    private FaithfulStream Permitted(FaithfulStream stream, JsonNode call) =>
        !OfAnotherAccount.ContainsKey(stream.Name) || (string?)call["StreamARN"] == (string?)stream.Describe()["StreamARN"]
            ? stream
            : throw Refusal.NotFound($"Stream {stream.Name}");

    private FaithfulStream Named(string name) => streams.GetValueOrDefault(name) ?? throw Refusal.NotFound($"Stream {name}");

    private JsonObject Create(string name, int shards) => streams.TryAdd(name, new FaithfulStream(name, ++created, shards, Now))
        ? Change(streams[name], "CREATING")
        : throw Refusal.InUse($"Stream {name} already exists.");

    private JsonObject Change(FaithfulStream stream, string status, Action<FaithfulStream>? change = null)
    {
        change?.Invoke(stream);
        stream.Begin(status, Now + ChangeTime);
        foreach (var shard in stream.Shards.Where(shard => HasQuirks && shard.Reads == 0))
            (shard.EmptyAnswers, shard.MissingIterators) = (1, 1);
        return [];
    }

    private JsonObject List(JsonNode call)
    {
        if (((string?)call["NextToken"])?.Split('/') is not [var name, var from])
            return Stream(call).List(0);
        return call["StreamName"] is null
            ? Named(name).List(int.Parse(from, CultureInfo.InvariantCulture))
            : throw Refusal.Invalid("NextToken and StreamName cannot be provided together.");
    }

    private JsonObject Position(FaithfulStream stream, JsonNode call)
    {
        var shard = stream.Shard(call["ShardId"]);
        return new() { ["ShardIterator"] = Iterator(stream, shard, shard.Find(call, Now)) };
    }

    private JsonObject Read(JsonNode call)
    {
        var (stream, shard, next, given) = iterators[int.Parse((string)call["ShardIterator"]!, CultureInfo.InvariantCulture)];
        if (Permitted(Named(stream.Name), call) != stream)
            throw Refusal.NotFound($"Shard {shard.Id} of stream {stream.Name}");
        if (Now - given > TimeSpan.FromMinutes(5))
            throw new Refusal("ExpiredIteratorException", "Iterator expired.");
        return shard.Read(next, (int)call["Limit"]!, Now, at => Iterator(stream, shard, at));
    }

    private string Iterator(FaithfulStream stream, FaithfulShard shard, int next)
    {
        iterators.Add((stream, shard, next, Now));
        return $"{iterators.Count - 1}";
    }
}
