using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Divvy.Access.Users;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Coordination.Layout;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Tests.Values;

/// <summary>A server with users, and instances with a ShardStore in the namespace <c>default</c>. A user's name and token are its role.</summary>
internal sealed class ValueCluster() : LocalCluster(Space)
{
    public const string Space = "default";

    private static readonly string Timeout = $"--timeout={Eventually.Patience.TotalSeconds}s";

    private Uri? storeAddress;

    public TempDirectory Folder { get; } = new("values");

    public ShardServer Running { get; private set; } = null!;

    /// <summary>What the server has logged.</summary>
    public CollectedLog Log { get; } = new(LogLevel.Information);

    /// <summary>The store of instances that are added from now on.</summary>
    public Action<ShardStoreOptions>? ConfigureStore { get; set; }

    /// <summary>Further services of instances that are added from now on.</summary>
    public Action<IServiceCollection>? ConfigureServices { get; set; }

    /// <summary>The endpoints of instances that are added from now on.</summary>
    public Action<WebApplication> MapEndpoints { get; set; } = MapCounter;

    /// <summary>Runs around each of the server's requests for values, before the instance sees it.</summary>
    public Func<HttpContext, RequestDelegate, Task> Intercept { get; set; } = (http, next) => next(http);

    /// <param name="settings">The flags of <c>divvy ns create</c>.</param>
    /// <param name="instances">The IDs of the first instances.</param>
    public static async Task<ValueCluster> StartAsync(string settings, params string[] instances)
    {
        var cluster = new ValueCluster();
        var users = cluster.Own(cluster.Folder).File("users.json");
        string[] roles = ["admin", "operate", "host", "view"];
        await File.WriteAllTextAsync(users, new UsersFile
        {
            Users = [.. roles.Select(role => new UserEntry { Name = role, Roles = [role], Tokens = [StaticToken.HashOf(role)] })],
        }.ToJson());
        var options = new ShardServerOptions
        {
            Listen = ListenAddress.Loopback(FreePort.Probe()),
            Http = ListenAddress.Loopback(FreePort.Probe()),
            SessionTtl = TimeSpan.FromMinutes(2),
            Access = { UsersFile = users },
        };
        cluster.Running = cluster.Own(await ShardServer.StartAsync(options, cluster.Log, default));
        cluster.Address = new Uri($"http://{options.Http}");
        cluster.storeAddress = new Uri($"http://{options.Listen}");
        await cluster.RunAsync($"ns create {Space} {settings}");
        foreach (var id in instances)
            await cluster.AddInstanceAsync(id);
        return cluster;
    }

    /// <summary>Starts an instance, which serves <c>GET /KEY</c> and <c>POST /KEY</c> for a counter.</summary>
    public async Task<WebApplication> AddInstanceAsync(string id, bool hasStore = true, HttpProtocols protocols = HttpProtocols.Http1)
    {
        var builder = TestInstance.CreateBuilder<Handler>(Space, id, Address, options => options.Credentials.Token = "host");
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = 100;
            kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = protocols);
        });
        if (hasStore)
            builder.Services.AddShardStore(Space, ConfigureStore);
        ConfigureServices?.Invoke(builder.Services);
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter>(new Interceptor(this)));
        var instance = await RunAsync(builder, hasStore ? MapEndpoints : null);
        await Eventually.Until(() => instance.GetHost().HasSession, $"a session of {id}");
        return instance;
    }

    /// <summary>Ends a session's lease as its expiry does. Sessions last minutes here, so that none expires by accident.</summary>
    public async Task ExpireSessionAsync(string id)
    {
        var instances = JsonDocument.Parse(await RunAsync("instances list -o json")).RootElement.EnumerateArray();
        var session = instances.Single(one => one.GetProperty("id").GetString() == id).GetProperty("session").GetString();
        using var http = new HttpClient { BaseAddress = storeAddress, DefaultRequestHeaders = { Authorization = new("Bearer", "admin") } };
        using var response = await http.PostAsync("v3/lease/revoke", new StringContent($$"""{"ID":"{{Convert.ToInt64(session, 16)}}"}"""));
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Makes the only session look like one of version 0.3.0.</summary>
    public async Task MakeSessionOlderAsync()
    {
        using var http = new HttpClient { BaseAddress = storeAddress, DefaultRequestHeaders = { Authorization = new("Bearer", "admin") } };
        var prefix = new StoreLayout().ServicePrefix(Space);
        var range = new { key = Encoding.UTF8.GetBytes(prefix), range_end = Encoding.UTF8.GetBytes($"{prefix}~") };
        using var found = await http.PostAsJsonAsync("v3/kv/range", range);
        var session = (await found.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("kvs")[0];
        var record = JsonNode.Parse(session.GetProperty("value").GetBytesFromBase64())!.AsObject();
        record.Remove("checksShapes").ShouldBeTrue($"{record}");
        var put = new { key = session.GetProperty("key"), value = JsonSerializer.SerializeToUtf8Bytes(record), ignore_lease = true };
        using var response = await http.PostAsJsonAsync("v3/kv/put", put);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Runs a command as the admin, unless it has a token, and returns all that it printed.</summary>
    public Task<string> RunAsync(string line, ExitCode expected = ExitCode.Ok, string? input = null) =>
        RunAsync(line.Split(' '), expected, input);

    public async Task<string> RunAsync(string[] words, ExitCode expected = ExitCode.Ok, string? input = null)
    {
        var console = new CapturedConsole { Input = input }.With("DIVVY_SERVER", $"{Address}").With("DIVVY_TOKEN", "admin");
        (await console.RunAsync(words)).ShouldBe(expected, $"{string.Join(' ', words)}: {console.Error}");
        return (console.Output + console.Error).ReplaceLineEndings("\n").Trim();
    }

    /// <summary>Imports these lines from a file.</summary>
    public async Task<string> ImportAsync(IEnumerable<string> lines, ExitCode expected = ExitCode.Ok)
    {
        await File.WriteAllLinesAsync(Folder.File("in.jsonl"), lines);
        return await RunAsync(["values", "import", Folder.File("in.jsonl"), Timeout], expected);
    }

    /// <summary>The lines of an export that are values.</summary>
    public async Task<string[]> ExportAsync()
    {
        var path = Folder.File($"{Guid.NewGuid()}.jsonl");
        await RunAsync(["values", "export", path, Timeout]);
        var lines = Array.FindAll(await File.ReadAllLinesAsync(path), line => !line.StartsWith("{\"shapes\"", StringComparison.Ordinal));
        lines[0].ShouldBe("""{"export":"begin"}""");
        lines[^1].ShouldBe($$"""{"export":"end","values":{{lines.Length - 2}}}""");
        return lines[1..^1];
    }

    private static void MapCounter(WebApplication app)
    {
        app.MapGet("/{key}", (string key, ShardStore store) => store.Get<long>(key)).RequireShard("key");
        app.MapPost("/{key}", (string key, ShardStore store) => store.UpdateAsync<long>(key, count => count + 1)).RequireShard("key");
    }

    private sealed class Handler : IShardHandler;

    private sealed class Interceptor(ValueCluster cluster) : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use((http, inner) =>
            http.Request.Path.StartsWithSegments("/_divvy/values") ? cluster.Intercept(http, inner) : inner(http)));
    }
}
