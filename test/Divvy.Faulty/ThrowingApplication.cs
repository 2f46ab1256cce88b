namespace Divvy.Faulty;

/// <summary>A node whose code fails once in each place where Divvy runs it.</summary>
public static class ThrowingApplication
{
    private const string Space = "faulty";

    private static readonly TimeSpan limit = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(string kind, string[] settings)
    {
        var fault = new Fault(kind);
        var builder = WebApplication.CreateSlimBuilder(settings);
        BrokenTelemetry.Install(kind, builder.Logging);
        Register(builder, fault);
        await using var app = builder.Build();
        app.MapGet("/{key}", (string key) => fault.PassAsync("endpoint", CancellationToken.None)).RequireShard("key");
        app.Services.GetRequiredService<ShardHost>().OwnershipChanged += _ => throw fault.Create();
        await app.StartAsync();
        await CallAsync(app.Services, fault);
        Console.WriteLine("survived all calls");
        await app.WaitForShutdownAsync();
    }

    private static void Register(WebApplicationBuilder builder, Fault fault)
    {
        var plugins = new Plugins(fault, builder.Configuration);
        builder.AddShardNode<Plugins>(Space, node => node.Discovery = plugins);
        builder.Services.AddSingleton(fault).AddShardRouter(Space).AddEntity<Worker>().AddEffect<Outside>(effect => effect.Timeout = limit);
        builder.Services.AddShardCallHandler<Plugins>().AddShardCalls(Space, calls =>
        {
            calls.Deadline = limit;
            calls.Serializer = plugins;
        });
        builder.Services.AddProjection<Worker>("copy").To(_ => plugins);
        builder.Services.AddSourceToEntities<Worker, string>("log", _ => plugins, keyOf: key => key, deliver: (worker, _) => worker.Start());
        builder.Services.ConfigureAll<ShardHostOptions>(host => host.WarmUp = (_, token) => fault.PassAsync("warm-up", token));
    }

    private static async Task CallAsync(IServiceProvider services, Fault fault)
    {
        var entities = services.GetRequiredService<EntityClient>();
        var local = services.GetRequiredService<ShardCaller>();
        var router = services.GetRequiredService<ShardRouter>();
        var plugins = new Plugins(fault, services.GetRequiredService<IConfiguration>());
        using var remote = new ShardCaller(
            router, new() { Deadline = limit, Serializer = plugins, PrepareConnection = _ => fault.Pass("connection") });
        using var http = new HttpClient(new ShardRoutingHandler(router, new() { Deadline = limit, Host = "127.0.0.1" }) { InnerHandler = new Handler(fault) });
        await RetryAsync(() => entities.Get<Worker>("start").StartAsync());
        await Task.WhenAll(
            RetryAsync(() => entities.Get<Worker>("turn").WorkAsync("turn")),
            RetryAsync(() => local.CallAsync<string, string>("key", "local call").AsTask()),
            RetryAsync(() => remote.CallAsync<string, string>("key", "remote call").AsTask()),
            RetryAsync(async () =>
            {
                await local.CallAllAsync<string, string>("fan-out");
                await local.CallAllAsync<string, string>("fan-out");
            }),
            RetryAsync(async () =>
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, "http://127.0.0.1/key");
                request.SetShardKey("key");
                using var response = await http.SendAsync(request);
                response.EnsureSuccessStatusCode();
            }));
    }

    private static async Task RetryAsync(Func<Task> call)
    {
        while (true)
        {
            try
            {
                await call();
                return;
            }
            catch (Exception failure)
            {
                Console.WriteLine($"retrying after {failure.GetType()}");
                await Task.Delay(200);
            }
        }
    }

    private sealed class Handler(Fault fault) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await fault.PassAsync("HTTP handler", cancellationToken);
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
