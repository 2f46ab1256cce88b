using Divvy.Cli.Tests.Doctor;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Coordination.Safety;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Etcd;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Serving;

/// <summary>Servers on a real etcd with authentication, as a user with the ranges of the guide.</summary>
[Trait("Category", "Slow")]
public sealed class EtcdLoginTests
{
    private const string Password = "hunter-2";

    [EtcdFact]
    public async Task Server_WithTheRangesOfTheGuide_ServesAcrossARestartOfEtcd()
    {
        using var directory = new TempDirectory();
        await File.WriteAllTextAsync(directory.File("password"), $"{Password}\n");
        await using var etcd = await StartEtcdAsync();
        await using var cluster = await DoctorCluster.StartAsync(1, options =>
        {
            options.Etcd = new ServerList([new Uri(etcd.Endpoint)]);
            options.EtcdUser = "divvy";
            options.EtcdPasswordFile = directory.File("password");
            options.Store = new();
            options.Zone = "north";
        });
        var first = await StartInstanceAsync("a");
        await LocalCluster.SettledAsync([first], 20);
        await first.Services.GetRequiredService<ShardStore>().SetAsync("key", 1);

        // etcd forgets its simple tokens.
        await etcd.RestartAsync();

        await LocalCluster.SettledAsync([first, await StartInstanceAsync("b")], 20);
        await cluster.ExpectAsync(found => found.ShouldBeEmpty(), "--ignore", "disks,zones");
        var status = new CapturedConsole().With("DIVVY_ETCD_PASSWORD", "root");
        (await status.RunAsync("store", "status", "--endpoints", etcd.Endpoint, "--user", "root")).ShouldBe(ExitCode.Ok, status.Error);

        Task<WebApplication> StartInstanceAsync(string id)
        {
            var builder = TestInstance.CreateBuilder<Handler>("default", id, cluster.Address);
            builder.Services.AddShardStore("default");
            return cluster.RunAsync(builder);
        }
    }

    [EtcdFact]
    public async Task Commands_ThatEtcdRejects_ExitWithTheCauseAndNoPassword()
    {
        await using var etcd = await StartEtcdAsync();
        (string Line, string? Secret, string Expected)[] cases =
        [
            ("server", null, "etcd requires a login.*--etcd-user"),
            ("server --etcd-user divvy", $"not-{Password}", "etcd rejects the user 'divvy' or its password"),
            ("up --etcd-user nobody", Password, "etcd rejects the user 'nobody' or its password"),
            ("server --etcd-user divvy --prefix /other", Password, @"'divvy' read and write \[/other/services/, /other/shards0\), /other/divvy-\*"),
            ("server --etcd-user reader", Password, "'reader' read and write .*/values/"),
        ];

        foreach (var (line, secret, expected) in cases)
        {
            var console = new CapturedConsole().With("DIVVY_ETCD_PASSWORD", secret ?? "");
            string[] ports = ["--listen", $"{FreePort.Probe()}", "--http", $"{FreePort.Probe()}"];

            var code = await console.RunAsync([.. line.Split(' '), "--etcd", etcd.Endpoint, .. ports]).Within(line);

            code.ShouldBe(ExitCode.Usage, console.Error);
            console.Error.ShouldMatch(expected);
            (console.Output + console.Error).ShouldNotContain(Password);
        }

        (await etcd.ControlAsync("--user=root:root", "get", "--prefix", "/other")).Trim().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("server --etcd http://divvy:hunter-2@127.0.0.1:1", "--etcd-user, --etcd-password-file")]
    [InlineData("server --etcd 127.0.0.1:1 --etcd-user divvy", "DIVVY_ETCD_PASSWORD, --etcd-password-file")]
    [InlineData("up --etcd-user divvy", "--etcd-user needs --etcd")]
    public async Task CommandLine_Wrong_NamesTheFlags(string line, string expected)
    {
        var console = new CapturedConsole();

        (await console.RunAsync(line.Split(' '))).ShouldBe(ExitCode.Usage);

        console.Error.ShouldContain(expected);
        console.Error.ShouldNotContain(Password);
    }

    [Fact]
    public async Task Member_ThatShowsItsStatusOnlyToRoot_IsNotAbsent()
    {
        var member = new RpcServices().Unary(
            EtcdMethods.Status, (_, _) => throw new RpcException(RpcStatusCode.PermissionDenied, "etcdserver: permission denied"));
        await using var store = EtcdClient.InProcess(new InProcessChannel(member));

        var facts = await new StoreProbe(store, new() { ServerId = "a" }, TimeProvider.System).ReadAsync(default);

        facts.Absent.ShouldBeEmpty();
    }

    private static async Task<EtcdProcess> StartEtcdAsync()
    {
        var etcd = await EtcdProcess.StartNewAsync(new() { Arguments = ["--bcrypt-cost=4"] });
        string[] commands =
        [
            "user add root:root", "user grant-role root root",
            $"user add reader:{Password}", "role add reader", "role grant-permission reader read --prefix /", "user grant-role reader reader",
            $"user add divvy:{Password}", "role add divvy", "user grant-role divvy divvy",
            "role grant-permission divvy readwrite /services/ /shards0",
            .. "/divvy- /stamps/ /states/ /values/".Split(' ').Select(root => $"role grant-permission divvy readwrite --prefix {root}"),
            "auth enable",
        ];
        foreach (var command in commands)
            await etcd.ControlAsync(command.Split(' '));
        return etcd;
    }

    private sealed class Handler : IShardHandler;
}
