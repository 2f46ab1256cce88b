// The counter of ../divvy without Divvy: one HttpClient, a minimal API, and keys dealt to five fixed ports.
// With --random the load asks any of them, whatever the key.
using System.Collections.Concurrent;

if (args[0] == "node")
{
    var builder = WebApplication.CreateSlimBuilder();
    builder.Logging.ClearProviders().AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
    builder.WebHost.UseUrls("http://127.0.0.1:" + Args.Get(args, "port", "24200"));
    builder.Services.AddSingleton(new ConcurrentDictionary<string, long>());
    var node = $"{Args.Get(args, "id", "n1")}.{Environment.ProcessId}";
    var app = builder.Build();
    app.MapPost("/counters/{counter}", (string counter, ConcurrentDictionary<string, long> counters) =>
    {
        var value = counters.AddOrUpdate(counter, 1, (_, value) => value + 1);
        Work.Do();
        return $"{value} {node}#1";
    });
    await app.StartAsync();
    Console.WriteLine($"READY {Clock.Now}");
    await app.WaitForShutdownAsync();
}
else
{
    using var client = new HttpClient();
    var nodes = Enumerable.Range(24201, 5).Select(port => $"http://127.0.0.1:{port}/counters/").ToArray();
    var random = args.Contains("--random");
    await Load.Run(args, async (key, cancel) =>
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, nodes[(random ? Random.Shared.Next() : key[^1]) % nodes.Length] + key);
        using var response = await client.SendAsync(request, cancel);
        var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancel);
        var space = text.IndexOf(' ');
        return (long.Parse(text.AsSpan(0, space)), text[(space + 1)..]);
    });
}
