using System.Text;
using Divvy.Client.Etcd;
using Divvy.Commands.Output;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Store;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Compatibility;

/// <summary>What a released version stored opens whole.</summary>
public sealed class StoredDataTests
{
    [Fact]
    public async Task DataFolder_OfTheRelease_OpensWhole()
    {
        using var directory = new TempDirectory("released");
        await Released.UnpackAsync(directory.Path);
        (await ReadAsync(directory.File("one"))).ShouldBe(Released.Keys.Select(key => key.ToString()));
    }

    [Fact]
    public async Task Backup_OfTheRelease_IsRestoredWhole()
    {
        using var directory = new TempDirectory("released");
        var console = new CapturedConsole();
        (await console.RunAsync("store", "restore", Released.File("backup.db"), "--data-dir", directory.File("restored")))
            .ShouldBe(ExitCode.Ok, console.Error);

        (await ReadAsync(directory.File("restored")))
            .Where(key => !key.EndsWith("leased") && !key.StartsWith("/shard-distributor/restored="))
            .ShouldBe(Released.Keys.Where(key => key.Lease is null).Select(key => key.ToString()));
    }

    private static async Task<IReadOnlyList<string>> ReadAsync(string folder)
    {
        await using var store = EmbeddedStore.Open(new EmbeddedStoreOptions { DataDirectory = folder });
        await store.Ready.WaitAsync(ChildProcess.DefaultWait);
        var services = new RpcServices();
        store.MapInternalTo(services);
        await using var channel = new InProcessChannel(services);
        await using var client = EtcdClient.InProcess(channel);
        var all = await client.GetAsync(EtcdRange.All);
        return
        [
            .. all.Items.Select(item => new Released.StoredKey(
                Encoding.UTF8.GetBytes(item.Key), item.Value.ToArray(), item.CreateRevision, item.ModRevision,
                item.Version, item.Lease == 0 ? null : item.Lease).ToString()),
        ];
    }
}
