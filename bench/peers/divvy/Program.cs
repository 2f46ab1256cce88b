// samples/Counter with the journal and a plain-text answer; the caller is the SDK's HttpClient handler.
using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Node;
using Divvy.Rpc.Listening;

Uri[] servers = [new(Args.Get(args, "server", "http://127.0.0.1:24000"))];
if (args[0] == "node")
{
    var builder = WebApplication.CreateSlimBuilder();
    builder.Logging.ClearProviders().AddSimpleConsole(o => { o.SingleLine = true; o.TimestampFormat = "HH:mm:ss.fff "; }).SetMinimumLevel(LogLevel.Warning);
    var id = Args.Get(args, "id", "n1");
    var node = $"{id}.{Environment.ProcessId}";
    Journal.Open(Args.Get(args, "journal", ""));
    CounterShards? counters = null;
    var port = int.Parse(Args.Get(args, "port", "24100"));
    if (args.Contains("--h2c")) builder.WebHost.ListenDual(new IPEndPoint(IPAddress.Loopback, port));
    else builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
    var embedded = args.Contains("--embedded");
    if (embedded) builder.AddShardNode<CounterShards>("counters", options => (options.Name, options.Port, options.Shards) = (id, 24300, 60));
    else builder.Services.AddShardHost<CounterShards>("counters", options => { options.Servers = servers; options.InstanceId = id; });
    builder.Services.AddShardCalls("counters", options => options.Serializer = new JsonCallSerializer(CallJson.Default.Options));
    builder.Services.AddShardCallHandler<Increment, Answer>((shard, request, _) =>
    {
        var value = counters!.Increment(shard.Id, shard.Key!);
        var who = $"{node}#{shard.Generation.Value}";
        Work.Do();
        Journal.Add(shard.Key!, value, who);
        return new(new Answer(value, who));
    });
    var app = builder.Build();
    counters = app.Services.GetRequiredService<CounterShards>();
    app.UseRouting();
    if (!embedded) app.UseShardHost(options => options.KeySelector = context => context.GetRouteValue("counter") as string);
    var endpoint = app.MapPost("/counters/{counter}", (string counter, HttpContext context, CounterShards shards) =>
    {
        var shard = context.GetShard();
        var value = shards.Increment(shard.Shard, counter);
        var who = $"{node}#{shard.Generation.Value}";
        Work.Do();
        Journal.Add(counter, value, who);
        return $"{value} {who}";
    });
    if (embedded) endpoint.RequireShard("counter");
    await app.StartAsync();
    var shards = app.Services.GetRequiredService<ShardCaller>();
    await Front.StartAsync(args, async key => { var a = await shards.CallAsync<Increment, Answer>(key, new Increment()); return (a.Value, a.Who); });
    var host = app.Services.GetRequiredService<ShardHost>();
    while (!host.HasSession) await Task.Delay(20);
    Console.WriteLine($"READY {Clock.Now}");
    await app.WaitForShutdownAsync();
    Console.WriteLine($"STOPPED {Clock.Now}");
}
else
{
    var builder = Host.CreateApplicationBuilder();
    builder.Logging.ClearProviders().AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
    builder.Services.AddShardRouter("counters", options => options.Servers = servers);
    builder.Services.AddHttpClient("counters").RemoveAllLoggers().AddShardRouting(configure: options =>
        (options.Deadline, options.Multiplex) = (TimeSpan.FromSeconds(5), args.Contains("--multiplex")));
    builder.Services.AddShardCalls("counters", options =>
    {
        options.Deadline = TimeSpan.FromSeconds(5);
        options.Serializer = new JsonCallSerializer(CallJson.Default.Options);
    });
    using var host = builder.Build();
    await host.StartAsync();
    await host.Services.GetRequiredService<ShardRouter>().WaitForTableAsync();
    if (args.Contains("--calls"))
    {
        var caller = host.Services.GetRequiredService<ShardCaller>();
        await Load.Run(args, async (key, cancel) =>
        {
            var answer = await caller.CallAsync<Increment, Answer>(key, new Increment(), cancel);
            return (answer.Value, answer.Who);
        });
        await host.StopAsync();
        return;
    }
    using var client = host.Services.GetRequiredService<IHttpClientFactory>().CreateClient("counters");
    await Load.Run(args, async (key, cancel) =>
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://shards/counters/" + key).SetShardKey(key).MarkRetryable();
        using var response = await client.SendAsync(request, cancel);
        var text = await response.Content.ReadAsStringAsync(cancel);
        if (!response.IsSuccessStatusCode) throw new HttpRequestException(((int)response.StatusCode).ToString());
        var space = text.IndexOf(' ');
        return (long.Parse(text.AsSpan(0, space)), text[(space + 1)..]);
    });
    await host.StopAsync();
}

[ShardCall("increment", IsRepeatable = true)]
internal readonly record struct Increment;

internal readonly record struct Answer(long Value, string Who);

[JsonSerializable(typeof(Increment))]
[JsonSerializable(typeof(Answer))]
internal sealed partial class CallJson : JsonSerializerContext;

internal sealed class CounterShards : IShardHandler
{
    private readonly ConcurrentDictionary<ShardId, ConcurrentDictionary<string, long>> shards = [];
    public long Increment(ShardId shard, string counter) => shards[shard].AddOrUpdate(counter, 1, (_, value) => value + 1);
    public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        shards[shard.Shard] = state is null ? [] : JsonSerializer.Deserialize<ConcurrentDictionary<string, long>>(state.State.Span)!;
        return default;
    }
    public ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        ValueTask.FromResult<HandOver?>(new HandOver(JsonSerializer.SerializeToUtf8Bytes(shards[shard.Shard])));
    public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        shards.TryRemove(shard.Shard, out _);
        return default;
    }
}
