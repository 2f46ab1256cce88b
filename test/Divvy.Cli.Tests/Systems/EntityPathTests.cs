using System.Globalization;
using System.Net;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Cli.Tests.Systems;

/// <summary>Three processes of samples/Entities on each engine. One is killed while it has requests in flight.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Essential")]
public sealed class EntityPathTests : IAsyncLifetime
{
    private const int Accounts = 12;

    private static readonly TimeSpan patience = TimeSpan.FromMinutes(3);

    private readonly TempDirectory folder = new();
    private readonly HttpClient http = new() { Timeout = patience };
    private readonly List<ChildProcess> nodes = [];
    private readonly string[] addresses = FreeAddresses();
    private readonly string[] peers = FreeAddresses();
    private readonly string admin = $"127.0.0.1:{FreePort.Probe()}";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in nodes)
            await node.DisposeAsync();
        http.Dispose();
        folder.Dispose();
    }

    [Fact]
    public Task Transfers_OnTheEmbeddedStoreThroughACrash_TakeEffectOnce() => TransferThroughACrashAsync();

    [InstalledFact("initdb")]
    public async Task Transfers_OnPostgreSqlThroughACrash_TakeEffectOnce()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();

        await TransferThroughACrashAsync($"--Divvy:Store:ConnectionString={postgres.Connection}");

        var rows = await ChildProcess.RunAsync(
            InstalledFactAttribute.Find("psql")!,
            ["-h", "127.0.0.1", "-p", $"{postgres.Port}", "-U", "postgres", "-Atc", "SELECT count(*) FROM divvy.state WHERE name = 'Account'"]);
        rows.Trim().ShouldBe($"{Accounts + 1}");
    }

    private static string[] FreeAddresses() => [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{FreePort.Probe()}")];

    private async Task TransferThroughACrashAsync(params string[] engine)
    {
        await StartNodesAsync(engine);
        var accounts = Enumerable.Range(0, Accounts).ToList();
        await Task.WhenAll(accounts.Select(account => PostAsync(account % 3, $"{account}/deposit?amount=100")));
        var transfers = accounts.ConvertAll(account => $"{account}/transfer?to=shop&amount=30");

        var interrupted = transfers.ConvertAll(transfer => TryPostAsync(2, transfer));
        await Task.WhenAny(interrupted);
        await nodes[2].KillAsync();
        await Task.WhenAll(interrupted);
        await Task.WhenAll(transfers.Select(transfer => PostAsync(0, transfer)));

        await Eventually.Until(async () => await BalanceAsync("shop") >= 30 * Accounts, "all credits");
        foreach (var account in accounts)
            (await BalanceAsync($"{account}")).ShouldBe(70);
        (await BalanceAsync("shop")).ShouldBe(30 * Accounts);
    }

    private async Task StartNodesAsync(string[] engine)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        var directory = Path.Combine(Checkout.Root, $"samples/Entities/bin/{configuration}/net11.0");
        foreach (var (node, address) in addresses.Index())
        {
            string[] ofFirst = node == 0 ? [$"--Divvy:Node:Admin={admin}"] : [];
            string[] arguments =
            [
                $"--urls=http://{address}", $"--Divvy:Node:Address={peers[node]}", $"--Divvy:Node:Peers={string.Join(',', peers)}",
                $"--Divvy:Node:DataDirectory={folder.File($"{node}")}", "--Divvy:Node:SessionTtl=8s", .. ofFirst, .. engine,
            ];
            nodes.Add(ChildProcess.Start(Path.Combine(directory, "Entities"), arguments, workingDirectory: directory));
        }
        foreach (var node in nodes)
            await node.WaitForLineAsync(line => line.Contains("Application started"), "the start", patience);
        await StoreVoters.WaitForAsync(admin, 3);
    }

    private Task PostAsync(int node, string path) => Eventually.Until(() => TryPostAsync(node, path), path);

    /// <summary>False: a client has to repeat the request. Its path is also its idempotency key.</summary>
    private async Task<bool> TryPostAsync(int node, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{addresses[node]}/accounts/{path}");
        request.Headers.Add("Idempotency-Key", path);
        try
        {
            using var response = await http.SendAsync(request);
            if (response.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout)
                return false;
            response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task<decimal> BalanceAsync(string account) =>
        decimal.Parse(await http.GetStringAsync($"http://{addresses[1]}/accounts/{account}"), CultureInfo.InvariantCulture);
}
