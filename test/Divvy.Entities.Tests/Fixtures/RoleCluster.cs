using Divvy.Access.Users;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Storage;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>A real server whose users are named after their roles, and two instances without any <c>[Authorize]</c>.
/// The instances have routers of their own, with only the role <c>call</c>.</summary>
public sealed class RoleCluster : IAsyncLifetime
{
    private const int Shards = 2;

    private static readonly string[] roles = ["call", "host", "admin"];

    private readonly Processes processes = new();

    public EntityClient this[string role] => processes.Clients[role];

    public string KeyOf(int instance) => processes.Instances[instance].FindOwnedKey();

    public Task InitializeAsync() => processes.StartAsync();

    public Task DisposeAsync() => processes.DisposeAsync().AsTask();

    private sealed class Processes() : LocalCluster(World.Space)
    {
        public Dictionary<string, EntityClient> Clients { get; } = [];

        public async Task StartAsync()
        {
            var users = Own(new TempDirectory()).File("users.json");
            var entries = roles.Select(role => new UserEntry { Name = role, Roles = [role], Tokens = [StaticToken.HashOf(role)] });
            await File.WriteAllTextAsync(users, new UsersFile { Users = [.. entries] }.ToJson());
            var options = new ShardServerOptions
            {
                Listen = ListenAddress.Loopback(FreePort.Probe()),
                HasHttp = false,
                Access = { UsersFile = users },
                Namespace = World.Space,
                NamespaceConfig = new() { Shards = Shards },
            };
            Own(await ShardServer.StartAsync(options, new CollectedLog(), default));
            Address = new($"http://{options.Listen}");
            await StartAsync("call", services => AddHost(services, "a"));
            await StartAsync("call", services => AddHost(services, "b"));
            foreach (var role in roles)
                Clients[role] = await StartAsync(role, services => services.AddEntityClient(World.Space));
            await SettledAsync(Instances, Shards);
        }

        private async Task<EntityClient> StartAsync(string role, Action<IServiceCollection> add)
        {
            var builder = TestApplication.CreateBuilder();
            builder.Services.AddShardRouter(World.Space, router => (router.Servers, router.Credentials) = ([Address], new() { Token = role }));
            add(builder.Services);
            return (await RunAsync(builder)).Services.GetRequiredService<EntityClient>();
        }

        private void AddHost(IServiceCollection services, string id)
        {
            services.AddShardStore(World.Space).AddEntity<Turnstile>();
            services.Configure<ShardHostOptions>(World.Space, host => (host.InstanceId, host.Servers, host.Credentials) = (id, [Address], new() { Token = "host" }));
            new MemoryLog().AddTo(services.AddSingleton(new Script()).AddScoped<Scoped>());
        }
    }
}

public sealed class Turnstile : Entity<int, string>
{
    public void Add(string text) => State += text.Length;

    public void Pass(string to) => Send<Turnstile>(to).Add("x");

    [ReadOnly]
    public int Count() => State;
}
