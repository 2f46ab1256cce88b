using Divvy.Client.Etcd;
using Divvy.Rpc;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;
using static Divvy.Client.Tests.Etcd.TestClients;

namespace Divvy.Client.Tests.Etcd;

[Trait("Category", "Slow")]
public sealed class EtcdAuthTests
{
    [EtcdFact]
    public async Task Calls_WithUserAndPassword_AreAllowed()
    {
        await using var etcd = await StartWithAuthAsync();
        await using var client = ConnectAs(etcd, "root", "secret");

        await client.PutAsync("a", Bytes("1"));
        var lease = await client.GrantAsync(TimeSpan.FromMinutes(5));

        (await client.KeepAliveOnceAsync(lease.Id)).ShouldBe(lease.Ttl);
        (await client.GetAsync(EtcdRange.Key("a"))).First!.Text.ShouldBe("1");
    }

    [EtcdFact]
    public async Task Calls_TokenForgottenByTheStore_AuthenticateAnew()
    {
        await using var etcd = await StartWithAuthAsync();
        await using var client = ConnectAs(etcd, "root", "secret");
        var before = await client.PutAsync("a", Bytes("1"));

        // Simple tokens live in memory only.
        await etcd.RestartAsync();

        await client.GetAsync(EtcdRange.Key("a"));
        (await client.PutAsync("a", Bytes("2"))).ShouldBe(before + 1);
    }

    [EtcdFact]
    public async Task WatchAsync_TokenForgottenByTheStore_ResumesWithANewOne()
    {
        await using var etcd = await StartWithAuthAsync();
        await using var client = ConnectAs(etcd, "root", "secret");
        await using var watch = new WatchProbe(client.WatchAsync(EtcdRange.Key("a"), WatchOptions.Default));
        await watch.NextAsync();

        await etcd.RestartAsync();
        await using var writer = ConnectAs(etcd, "root", "secret");
        var written = await writer.PutAsync("a", Bytes("2"));

        (await watch.NextAsync()).Revision.ShouldBe(written);
    }

    [EtcdFact]
    public async Task Calls_WrongPassword_FailAtOnceWithAHint()
    {
        await using var etcd = await StartWithAuthAsync();
        await using var client = ConnectAs(etcd, "root", "wrong");

        var failure = await Should.ThrowAsync<EtcdException>(client.PutAsync("a", Bytes("1")));

        (failure.Code, failure.OutcomeUnknown).ShouldBe((RpcStatusCode.InvalidArgument, false));
        failure.Hint.ShouldContain("check the user and the password");
    }

    [EtcdFact]
    public async Task Calls_WithoutUser_AreRefusedWithAHint()
    {
        await using var etcd = await StartWithAuthAsync();
        await using var client = Connect(etcd.Endpoint);

        var failure = await Should.ThrowAsync<EtcdException>(client.PutAsync("a", Bytes("1")));

        failure.OutcomeUnknown.ShouldBeFalse();
        failure.Hint.ShouldContain("requires a user");
    }

    [EtcdFact]
    public async Task WatchAsync_WithoutPermission_ThrowsInsteadOfTryingForever()
    {
        await using var etcd = await StartWithAuthAsync();
        await using var client = ConnectAs(etcd, "guest", "guest");
        await using var watch = new WatchProbe(client.WatchAsync(EtcdRange.Key("a"), WatchOptions.Default));

        var failure = await Should.ThrowAsync<EtcdException>(watch.NextAsync());

        failure.Code.ShouldBe(RpcStatusCode.PermissionDenied);
    }

    [EtcdFact]
    public async Task Calls_UserGivenButAuthOff_GoWithoutUntilItIsOn()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        await using var client = ConnectAs(etcd, "root", "secret");
        await client.PutAsync("a", Bytes("1"));

        await EnableAuthAsync(etcd);

        await client.PutAsync("a", Bytes("2"));
    }

    [EtcdFact]
    public async Task CallsAndStreams_JsonWebTokenExpires_Continue()
    {
        using var directory = new TempDirectory();
        await using var etcd = await StartWithAuthAsync(JsonWebTokens(directory, "4s"));
        await using var client = ConnectAs(etcd, "root", "secret");
        await using var watch = new WatchProbe(client.WatchAsync(EtcdRange.Key("a"), WatchOptions.Default));
        await watch.NextAsync();
        var lease = await client.GrantAsync(TimeSpan.FromMinutes(5));
        var logins = await ReadLoginsAsync(etcd);

        await Eventually.Until(
            async () =>
            {
                var written = await client.PutAsync("a", Bytes("1"), lease.Id);
                (await watch.NextAsync()).Revision.ShouldBe(written);
                (await client.KeepAliveOnceAsync(lease.Id)).ShouldBe(lease.Ttl);
                return await ReadLoginsAsync(etcd) != logins;
            },
            "another login");
    }

    [EtcdFact]
    public async Task CallsAndStreams_AuthRevisionChanges_Continue()
    {
        using var directory = new TempDirectory();
        await using var etcd = await StartWithAuthAsync(JsonWebTokens(directory, "1h"));
        await using var client = ConnectAs(etcd, "root", "secret");
        var lease = await client.GrantAsync(TimeSpan.FromMinutes(5));
        await client.KeepAliveOnceAsync(lease.Id);

        await ChangeAuthRevisionAsync("one");
        await using var watch = new WatchProbe(client.WatchAsync(EtcdRange.Key("a"), WatchOptions.Default));
        await watch.NextAsync();
        await ChangeAuthRevisionAsync("two");
        var written = await client.PutAsync("a", Bytes("1"), lease.Id);
        await ChangeAuthRevisionAsync("three");

        (await client.KeepAliveOnceAsync(lease.Id)).ShouldBe(lease.Ttl);
        (await watch.NextAsync()).Revision.ShouldBe(written);

        Task ChangeAuthRevisionAsync(string role) => etcd.ControlAsync("--user=root:secret", "role", "add", role);
    }

    [EtcdFact]
    public async Task Calls_PasswordRotatedInItsFile_UseTheNewOne()
    {
        using var directory = new TempDirectory();
        var file = directory.File("password");
        await File.WriteAllTextAsync(file, "secret\n");
        await using var etcd = await StartWithAuthAsync();
        var log = new CollectedLog();
        await using var client = new EtcdClient(Options(etcd.Endpoint) with { User = "root", PasswordFile = file }, logger: log);
        var before = await client.PutAsync("a", Bytes("1"));

        await ChangeRootPasswordAsync(etcd, "rotated");
        (await Should.ThrowAsync<EtcdException>(client.PutAsync("a", Bytes("2")))).Hint.ShouldContain("password");
        await Should.ThrowAsync<EtcdException>(client.GetAsync(EtcdRange.Key("a")));
        log.Problems.ShouldHaveSingleItem().ShouldContain("rejects the password of the user root");
        await File.WriteAllTextAsync(file, "rotated\r\n");

        (await client.PutAsync("a", Bytes("2"))).ShouldBe(before + 1);
    }

    private static async Task ChangeRootPasswordAsync(EtcdProcess etcd, string password)
    {
        await using var control = ChildProcess.Start(
            EtcdBinary.Control!, [$"--endpoints={etcd.Endpoint}", "--user=root:secret", "user", "passwd", "root", "--interactive=false"]);
        await control.WriteLineAsync(password);
        (await control.WaitForExitAsync()).ShouldBe(0, control.Tail());
    }

    private static string JsonWebTokens(TempDirectory directory, string ttl)
    {
        var key = directory.File("key");
        File.WriteAllText(key, "a key that only this test uses");
        return $"--auth-token=jwt,sign-method=HS256,priv-key={key},ttl={ttl}";
    }

    /// <summary>The line of etcd's metrics that counts the logins.</summary>
    private static async Task<string> ReadLoginsAsync(EtcdProcess etcd)
    {
        using var http = new HttpClient();
        return (await http.GetStringAsync($"{etcd.Endpoint}/metrics")).Split('\n')
            .Single(line => line.StartsWith("grpc_server_started_total{grpc_method=\"Authenticate\""));
    }

    private static async Task<EtcdProcess> StartWithAuthAsync(params string[] flags)
    {
        var etcd = await EtcdProcess.StartNewAsync(new() { Arguments = ["--bcrypt-cost=4", .. flags] });
        await EnableAuthAsync(etcd);
        return etcd;
    }

    private static async Task EnableAuthAsync(EtcdProcess etcd)
    {
        await etcd.ControlAsync("user", "add", "root:secret");
        await etcd.ControlAsync("user", "add", "guest:guest");
        await etcd.ControlAsync("user", "grant-role", "root", "root");
        await etcd.ControlAsync("auth", "enable");
    }

    private static EtcdClient ConnectAs(EtcdProcess etcd, string user, string password) =>
        new(Options(etcd.Endpoint) with { User = user, Password = password });
}
