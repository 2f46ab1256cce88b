using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Clients;

/// <summary>Patroni and etcd's Python clients, as Debian has them, on a member with authentication.</summary>
[Trait("Category", "Slow")]
public sealed class PythonClientTests
{
    [PythonFact("patroni", "etcd")]
    public Task Patroni_EveryCheckPasses() =>
        RunAsync("patroni", "members", "bootstrap", "config", "election", "failover", "removal");

    [PythonFact("etcd3")]
    public Task Etcd3_EveryCheckPasses() => RunAsync("etcd3", "keys", "txn", "watch", "lease", "lock", "cluster");

    [PythonFact("etcd3gw")]
    public Task Etcd3gw_EveryCheckPasses() => RunAsync("etcd3gw", "login", "keys", "watch", "lease", "lock", "cluster");

    private static async Task RunAsync(string client, params string[] checks)
    {
        await using var host = await StoreHost.StartAsync(isDirect: true);
        await new AuthApi(host.Channel).EnableAsync();
        var script = Path.Combine(AppContext.BaseDirectory, "python", $"{client}_checks.py");

        var output = await ChildProcess.RunAsync(
            PythonFactAttribute.Python, ["-B", script, host.Address.Host, $"{host.Address.Port}"]);

        output.Split('\n').Where(line => line.StartsWith("OK ")).ShouldBe(checks.Select(check => $"OK {check}"), output);
    }
}
