using System.Net;
using System.Text.RegularExpressions;
using Divvy.Access.Users;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Coordination.Admin;
using Divvy.Gateway;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.WebConsole.Tests.Clusters;

/// <summary>Servers with users, and instances and gateways of theirs, all over sockets. A user's token is its name.</summary>
internal sealed class TestCluster() : LocalCluster("")
{
    public const string Admin = "ops";
    public const string Viewer = "viewer";
    public const string Router = "router";
    public const string OfCarts = "carts-team";

    private readonly TempDirectory folder = new("console");
    private readonly List<ShardServerOptions> settings = [];
    private readonly List<ShardServer?> servers = [];

    /// <summary>What ASP.NET Core logs as an error: a page that has thrown.</summary>
    public CollectedLog Log { get; } = new(LogLevel.Error, "Microsoft.AspNetCore.");

    public HttpClient Api { get; private set; } = null!;

    /// <summary>No instance has loaded a shard before this ends.</summary>
    public Task Loading { get; set; } = Task.CompletedTask;

    /// <summary>The server whose console and API the test uses.</summary>
    public int Watched { get; set; }

    public int Port => settings[Watched].Http.Port;

    public string Console => $"http://127.0.0.1:{Port}/console/";

    public static async Task<TestCluster> StartAsync(int members = 1, Action<ShardServerOptions>? configure = null)
    {
        var cluster = new TestCluster();
        cluster.WriteUsers((Admin, "admin"), (Viewer, "monitor"), (Router, "call"), (OfCarts, "operate:carts"));
        var names = Enumerable.Range(1, members).Select(number => $"n{number}").ToList();
        PeerList.TryParse(string.Join(',', names.Select(name => $"{name}=http://127.0.0.1:{FreePort.Probe()}")), out var peers, out _);
        foreach (var name in names)
        {
            var options = cluster.AddSettings();
            options.Store = new() { Name = name, Peers = members > 1 ? peers : null, DataDirectory = cluster.folder.File(name) };
            configure?.Invoke(options);
        }
        await Task.WhenAll(names.Select((_, index) => cluster.StartServerAsync(index)));
        cluster.Api = cluster.Own(cluster.ClientOf(Admin));
        return cluster;
    }

    /// <summary>One more server, which uses the first one's store as an etcd.</summary>
    public Task AddServerAsync()
    {
        var options = AddSettings();
        (options.Etcd, options.EtcdCredentials) = (new ServerList([AddressOf(0)]), new() { Token = Admin });
        return StartServerAsync(settings.Count - 1);
    }

    public async Task StartServerAsync(int index) => servers[index] = await ShardServer.StartAsync(settings[index], Log, default);

    public async Task StopServerAsync(int index)
    {
        await (servers[index]?.DisposeAsync() ?? default);
        servers[index] = null;
    }

    public Uri AddressOf(int server) => new($"http://{settings[server].Listen}");

    public void WriteUsers(params (string Name, string Role)[] users) => File.WriteAllText(
        folder.File("users.json"),
        new UsersFile
        {
            Users = [.. users.Select(one => new UserEntry { Name = one.Name, Roles = [one.Role], Tokens = [StaticToken.HashOf(one.Name)] })],
        }.ToJson());

    public HttpClient ClientOf(string? user) => new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
    {
        BaseAddress = new Uri($"http://127.0.0.1:{Port}/api/v1/"),
        DefaultRequestHeaders = { Authorization = user is null ? null : new("Bearer", user) },
    };

    public async Task<T> GetAsync<T>(string path) => (await Api.GetFromJsonAsync<T>(path))!;

    /// <summary>The text of a page as the server first sends it, once it has the data at hand.</summary>
    public async Task<string> ReadAsync(string path, string user = Admin)
    {
        using var client = ClientOf(user);
        var html = "";
        await Eventually.HoldsAsync(async () => (html = await client.GetStringAsync(Console + path)).ShouldNotContain("<fluent-spinner"));
        return WebUtility.HtmlDecode(Regex.Replace(html, @"(<[^>]*>|\s)+", " "));
    }

    public Task SeeAsync(string path, string pattern) => Eventually.HoldsAsync(async () => (await ReadAsync(path)).ShouldMatch(pattern));

    public Task<ShardView[]> ShardsAsync(string space) => GetAsync<ShardView[]>($"namespaces/{space}/shards");

    public async Task SendAsync(string path, object? body = null, string method = "POST")
    {
        using var answer = await Api.SendAsync(new(new HttpMethod(method), path) { Content = JsonContent.Create(body) });
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Ends a session's lease as its expiry does. Sessions last minutes here, so that none expires by accident.</summary>
    public async Task ExpireSessionAsync(string space, string instance)
    {
        var instances = await GetAsync<InstanceView[]>($"namespaces/{space}/instances");
        var lease = Convert.ToInt64(instances.Single(one => one.Id == instance).Session, 16);
        using var response = await Api.PostAsync(new Uri(AddressOf(0), "v3/lease/revoke"), new StringContent($$"""{"ID":"{{lease}}"}"""));
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until nothing moves and the owners have so many shards, as in <c>a=2 b=2</c>.</summary>
    public Task SettleAsync(string space, string counts) => Eventually.HoldsAsync(async () =>
    {
        var shards = await ShardsAsync(space);
        string.Join(' ', shards.CountBy(one => one.Owner ?? "").Select(one => $"{one.Key}={one.Value}").Order()).ShouldBe(counts);
        shards.Count(one => one.Phase != "stable").ShouldBe(0);
    });

    /// <summary>An instance whose requests take so long, and which fails to load shards if it is given an error.</summary>
    public async Task<WebApplication> AddInstanceAsync(
        string space, string id, string zone = "", int requestMs = 0, string? error = null, int server = 0)
    {
        var instance = await RunAsync(
            services => services.AddSingleton(new Handler(error, () => Loading)).AddShardHost<Handler>(space, options =>
            {
                (options.InstanceId, options.Zone, options.Servers) = (id, zone, [AddressOf(server)]);
                options.Credentials.Token = Admin;
                options.HandlerTimeout = options.RegisterTimeout = 2 * Eventually.Patience;
            }),
            app => app.MapGet("/", async (bool fail = false) =>
            {
                await Task.Delay(requestMs);
                return fail ? Results.StatusCode(500) : Results.Text(id);
            }).RequireShard(ShardKey.Query("key")));
        await Eventually.HoldsAsync(async () =>
            (await GetAsync<InstanceView[]>($"namespaces/{space}/instances")).Select(one => one.Id).ShouldContain(id));
        return instance;
    }

    public Task<WebApplication> AddGatewayAsync(string space, int server = 0, TimeSpan? deadline = null) => RunAsync(
        services => services.AddShardGateway(
            space,
            gateway => gateway.Deadline = deadline ?? gateway.Deadline,
            router => (router.Servers, router.Credentials.Token) = ([AddressOf(server)], Router)),
        app => app.MapShardGateway("/", ShardKey.Query("key")));

    public Task<WebApplication> RunAsync(Action<IServiceCollection> add, Action<WebApplication>? map = null)
    {
        var builder = TestApplication.CreateBuilder();
        add(builder.Services);
        return RunAsync(builder, map);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        for (var index = servers.Count - 1; index >= 0; index--)
            await StopServerAsync(index);
        folder.Dispose();
    }

    private ShardServerOptions AddSettings()
    {
        servers.Add(null);
        settings.Add(new ShardServerOptions
        {
            Id = $"server-{servers.Count}",
            Listen = ListenAddress.Loopback(FreePort.Probe()),
            Http = ListenAddress.Loopback(FreePort.Probe()),
            SessionTtl = TimeSpan.FromMinutes(2),
            ControllerTtl = TimeSpan.FromMinutes(2),
            Access = { UsersFile = folder.File("users.json") },
        });
        return settings[^1];
    }

    private sealed class Handler(string? error, Func<Task> loading) : IShardHandler
    {
        public ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken) =>
            error is null ? new(loading().WaitAsync(cancellationToken)) : throw new IOException(error);
    }
}
