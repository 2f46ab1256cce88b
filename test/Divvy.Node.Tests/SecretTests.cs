using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Divvy.Node.Network;
using Divvy.Rpc.Threading;
using Divvy.Rpc.Tls;
using Divvy.Server;
using Divvy.Store.Peers;
using Divvy.TestKit;

namespace Divvy.Node.Tests;

/// <summary>The shared secret on real sockets, without a cluster. <see cref="ShardNodeTests"/> has one.</summary>
public sealed class SecretTests
{
    public const string Old = "old-0123456789abcdef0123456789abcdef";
    public const string New = "new-0123456789abcdef0123456789abcdef";

    private readonly ManualTimeProvider time = new();

    /// <summary>The expected key was computed with OpenSSL. Nodes of all versions must derive the same.</summary>
    [Fact]
    public void Derive_FromASecret_GivesTheSameKeyEverywhere() =>
        SharedSecret.Derive($" {Old}\r\n").PinnedKeys.ShouldHaveSingleItem().ShouldBe("0464262640201D61F0249A939A82AA588BD1A203B604241128436E66C6636039E52E7DA449BC8AEB742DE2358C119EC8AC4A699613B8E1BEBAF71B5C94663A677A");

    [Theory]
    [InlineData("hunter2", null, "too short")]
    [InlineData("none", null, "too short")]
    [InlineData("", null, "too short")]
    [InlineData(Old + ",hunter2", null, "too short")]
    [InlineData(null, "missing-file", "cannot read missing-file")]
    [InlineData(Old, "file", "only one of")]
    public void Load_InvalidSettings_AreRejectedWithoutShowingTheSecret(string? secret, string? file, string expected)
    {
        var failure = Should.Throw<ShardServerException>(() => SecuritySettings.Load(new() { Secret = secret, SecretFile = file }, time, new CollectedLog()));

        failure.Message.ShouldContain(expected);
        failure.ToString().ShouldNotMatch($"hunter2|{Old}");
    }

    [Theory]
    [InlineData("192.0.2.1", null, true)]
    [InlineData("::", null, true)]
    [InlineData("127.0.0.1", null, false)]
    [InlineData("0.0.0.0", Old + ",none", true)]
    [InlineData("0.0.0.0", Old, false)]
    public void IsOpenAt_BeyondLoopbackWithoutProtection_IsTrue(string address, string? secret, bool isOpen) =>
        Security(secret, new()).IsOpenAt(IPAddress.Parse(address)).ShouldBe(isOpen);

    [Theory]
    [InlineData(Old, Old, null, null)]
    [InlineData(Old + "," + New, New + "\n" + Old, null, null)]
    [InlineData("none," + Old, null, null, null)]
    [InlineData(null, Old + ",none", null, null)]
    [InlineData(Old, "none," + Old, null, null)]
    [InlineData(Old + ",none", Old, null, null)]
    [InlineData("none," + Old, Old, "lists 'none' first", "it has neither the secret")]
    [InlineData(Old, New, "different secret", "different secret")]
    [InlineData(New + "," + Old, Old, "", "different secret")]
    [InlineData(null, Old, "this node has neither", "it has neither the secret")]
    [InlineData(Old, null, "it may have neither the secret", "this node has neither")]
    public async Task Greeting_BetweenTwoSetups_SucceedsOrBothLogWhy(string? ofCaller, string? ofPort, string? callerLogs, string? portLogs)
    {
        var (callerLog, portLog, served) = (new CollectedLog(), new CollectedLog(), 0);
        await using var port = NodePort.Take("127.0.0.1", 0, 1);
        await port.ServeAsync(new PeerDoor(), Security(ofPort, portLog), _ => Task.Run(() => { served++; }), default);
        using var client = new GreetingClient(Security(ofCaller, callerLog));

        for (var attempt = 0; attempt < 3; attempt++)
            await client.GreetAsync($"127.0.0.1:{port.Number}", new("caller", "127.0.0.1:1", 1, new("game", 1)), default);

        served.ShouldBe(portLogs is null ? 3 : 0);
        await Eventually.Until(() => portLogs is null || portLog.Lines.Count > 0, "the port has logged");
        portLog.Lines.Count.ShouldBe(portLogs is null ? 0 : 1);
        string.Concat(portLog.Lines).ShouldContain(portLogs ?? "");
        string.Concat(callerLog.Lines).ShouldContain(callerLogs ?? "");
        string.Concat(callerLog.Lines.Concat(portLog.Lines)).ShouldNotContain("0123456789abcdef");
    }

    [Theory]
    [InlineData(null, "did not prove")]
    [InlineData(New, "different secret")]
    public async Task Client_ThatIgnoresThePortsKey_IsNotServed(string? secret, string logged)
    {
        var log = new CollectedLog();
        await using var port = NodePort.Take("127.0.0.1", 0, 1);
        await port.ServeAsync(new PeerDoor(), Security(Old, log), _ => Task.CompletedTask, default);
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions =
            {
                ClientCertificateContext = secret is null ? null : SharedSecret.Derive(secret).Certificate,
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
            },
        });

        await Should.ThrowAsync<HttpRequestException>(http.GetAsync($"https://127.0.0.1:{port.Number}/node"));

        log.Lines.ShouldHaveSingleItem().ShouldContain(logged);
    }

    [Theory]
    [InlineData(Old, Old, true)]
    [InlineData(New + "," + Old, Old, false)]
    public async Task RaftConnection_IsAcceptedOnlyWithTheSecret(string ofCaller, string ofPort, bool isAccepted)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var caller = new TcpClient();
        await caller.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var accepted = await listener.AcceptTcpClientAsync();

        var serving = DedicatedThread.Run("test", () => new PeerTls(Security(ofPort, new()).Members!).SecureServer(accepted.GetStream()));
        var dialing = DedicatedThread.Run(
            "test", () => new PeerTls(Security(ofCaller, new()).Members!).SecureClient(caller.GetStream(), "anywhere"));
        var failure = await Record.ExceptionAsync(() => serving.WaitAsync(Eventually.Patience));
        await Record.ExceptionAsync(() => dialing);

        if (isAccepted)
            failure.ShouldBeNull();
        else
            failure.ShouldBeOfType<AuthenticationException>().Message.ShouldContain("different secret");
    }

    [Fact]
    public void SecretFile_Changed_IsUsedUnlessItIsInvalid()
    {
        using var directory = new TempDirectory();
        var (path, log) = (directory.File("secret"), new CollectedLog());
        File.WriteAllText(path, Old);
        var tls = SecuritySettings.Load(new() { SecretFile = path }, time, log).Tls!;

        File.WriteAllText(path, $"{Old}\n{New}\n");
        time.Advance(TimeSpan.FromSeconds(1));
        tls.Current.PinnedKeys!.Count.ShouldBe(2);
        File.WriteAllText(path, "");
        time.Advance(TimeSpan.FromSeconds(1));

        tls.Current.PinnedKeys!.Count.ShouldBe(2);
        log.Lines.ShouldHaveSingleItem().ShouldContain("previous secret stays");
    }

    [Fact]
    public void SecretFile_GetsNone_DoesNotOpenThePort()
    {
        using var directory = new TempDirectory();
        var path = directory.File("secret");
        var log = new CollectedLog();
        File.WriteAllText(path, Old);
        var security = SecuritySettings.Load(new() { SecretFile = path }, time, log);

        File.WriteAllText(path, $"{Old}\nnone\n");
        time.Advance(TimeSpan.FromSeconds(1));

        security.AcceptsPlaintext.ShouldBeFalse();
        log.Lines.ShouldHaveSingleItem().ShouldContain("needs a restart");
    }

    [Theory]
    [InlineData(true, "192.0.2.1", null, true)]
    [InlineData(true, "192.0.2.1", Old, false)]
    [InlineData(true, "127.0.0.1", null, false)]
    [InlineData(false, "192.0.2.1", null, false)]
    public void CheckPort_WithRequireSecret_RejectsAnOpenPort(bool requires, string address, string? secret, bool isRejected)
    {
        var failure = Record.Exception(
            () => SecuritySettings.CheckPort(new() { RequireSecret = requires }, Security(secret, new()), IPAddress.Parse(address)));

        (failure is ShardServerException).ShouldBe(isRejected);
    }

    private NodeSecurity Security(string? secret, CollectedLog log) => SecuritySettings.Load(new() { Secret = secret }, time, log);
}
