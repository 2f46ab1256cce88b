using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats.Shapes;
using Divvy.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Tests.Versions;

/// <summary>A cluster whose instances run versions of testdata/application.txt. It knows what each key must hold.</summary>
internal sealed class Deployment(CompiledVersion first) : IAsyncDisposable
{
    private static readonly string[] places = ["state", "nested", "item", "value", "receipt", "event", "exception"];
    private static readonly string[] work = ["timer", "message", "effect", "handler", "half done"];
    private static readonly TimeSpan step = TimeSpan.FromSeconds(30);

    private readonly JumpingClock clock = new();
    private readonly List<ShapeSource> started = [];
    private CompiledVersion next = first;
    private int keys;

    public TestCluster Cluster { get; private set; } = null!;

    /// <summary>The shapes of the instance that was started last, even if it was rejected.</summary>
    public ShapeSet LastBuild => started[^1].Shapes.Build;

    public ShapeRecord Record => Cluster.Instances[0].Services.GetRequiredKeyedService<OpenShards>(World.Space).Shapes.Record!;

    public async Task StartAsync() => Cluster = await TestCluster.StartAsync<Account>(1, cluster =>
    {
        cluster.TimeProvider = clock;
        cluster.Shards = 4;
        cluster.ConfigureWebHost = host => host.ConfigureServices(services =>
        {
            next.AddTo(services.AddLogging(logging => logging.ClearProviders()));
            services.AddHostedService(provider =>
            {
                started.Add(new(provider.GetRequiredKeyedService<OpenShards>(World.Space).Shapes));
                return started[^1];
            });
        });
    });

    public Task AddAsync(CompiledVersion version)
    {
        next = version;
        return UnderLoadAsync(Cluster.Instances, Cluster.AddInstanceAsync);
    }

    /// <summary>Replaces the only instance without load, so the versions can be those of another application.</summary>
    public async Task ReplaceAsync(CompiledVersion version)
    {
        await AddWithoutLoadAsync(version);
        await Cluster.Instances[0].DrainAsync();
    }

    public Task AddWithoutLoadAsync(CompiledVersion version)
    {
        next = version;
        return Cluster.AddInstanceAsync();
    }

    /// <summary>Lets half a minute pass for each step.</summary>
    public async Task AdvanceAsync(int steps)
    {
        for (; steps > 0; steps--)
        {
            await Cluster.WaitForEntitiesAsync();
            clock.Advance(step);
        }
        await Cluster.WaitForEntitiesAsync();
    }

    /// <summary>Returns the cause.</summary>
    public async Task<string> RejectAsync(CompiledVersion version) =>
        (await Should.ThrowAsync<InvalidOperationException>(AddAsync(version))).Message;

    public Task StopOldestAsync() => UnderLoadAsync([.. Cluster.Instances.Skip(1)], Cluster.Instances[0].DrainAsync);

    /// <summary>Has each instance write keys that all instances then read. Their work stays stored.</summary>
    public async Task WriteAsync()
    {
        foreach (var writer in Cluster.Instances.SelectMany(one => Enumerable.Repeat(one, 3)))
            await WriteNextAsync(writer, Cluster.Instances);
        await Cluster.WaitForEntitiesAsync();
    }

    /// <summary>Lets all stored work run, and checks every place of every key.</summary>
    public async Task VerifyAsync()
    {
        await AdvanceAsync(steps: 2);
        await Task.WhenAll(Enumerable.Range(0, keys).Select(key => CheckAsync(Cluster.Instances[^1], key, [.. places, .. work])));
    }

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? default;

    private static int NumberOf(int key) => 1 + (key % 3);

    private static CompiledVersion VersionOf(TestInstance instance) => instance.Services.GetRequiredService<CompiledVersion>();

    private static EntityClient ClientOf(TestInstance instance) => instance.Services.GetRequiredService<EntityClient>();

    private static async Task CheckAsync(TestInstance reader, int key, string[] expected)
    {
        var seen = await VersionOf(reader).ReadAsync(ClientOf(reader), $"key-{key}", NumberOf(key));
        seen.Select(one => $"{one.Key}={one.Value}").Order().ShouldBe(expected.Select(place => $"{place}={NumberOf(key)}").Order());
    }

    private async Task WriteNextAsync(TestInstance writer, IReadOnlyList<TestInstance> readers)
    {
        var key = keys++;
        await VersionOf(writer).WriteAsync(ClientOf(writer), $"key-{key}", NumberOf(key), clock.GetUtcNow() + step);
        foreach (var reader in readers)
            await CheckAsync(reader, key, places);
    }

    private async Task UnderLoadAsync(IReadOnlyList<TestInstance> callers, Func<Task> change)
    {
        var changing = change();
        while (callers.Count > 0 && !changing.IsCompleted)
            await WriteNextAsync(callers[keys % callers.Count], callers);
        await changing;
    }

    private sealed class ShapeSource(NamespaceShapes shapes) : Microsoft.Extensions.Hosting.BackgroundService
    {
        public NamespaceShapes Shapes => shapes;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
