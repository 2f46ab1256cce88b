using System.Net;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.Rpc.Etcd;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Cli.Tests.Serving;

/// <summary>Real servers that are started as a compose file starts etcd.</summary>
[Trait("Category", "Slow")]
public sealed class EtcdMemberTests : IDisposable
{
    private static readonly RpcCallOptions patience = new() { Timeout = ChildProcess.DefaultWait };
    private static readonly ByteString key = ByteString.CopyFromUtf8("k");

    private readonly TempDirectory folder = new();

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task Members_OneByFlagsAndOneByVariables_AreACluster()
    {
        var (peerA, peerB, clientA, clientB) = (NewUrl(), NewUrl(), NewUrl(), NewUrl());
        await using var a = Start(
            [], "--name=a", $"--initial-advertise-peer-urls={peerA}", $"--listen-peer-urls={peerA}",
            $"--listen-client-urls={clientA}", $"--advertise-client-urls={clientA}", "--heartbeat-interval=250",
            "--election-timeout=1250", $"--initial-cluster=a={peerA}", "--initial-cluster-state=new",
            "--metrics=extensive", "--initial-cluster-token=tkn");
        await ReadyAsync(a);
        await using var first = new HttpChannel(new Uri(clientA));
        await first.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = key }, patience);
        await first.UnaryAsync(EtcdMethods.MemberAdd, new MemberAddRequest { PeerURLs = { peerB } }, patience);

        await using var b = Start(new()
        {
            ["ETCD_NAME"] = "b",
            ["ETCD_INITIAL_CLUSTER"] = $"a={peerA},b={peerB}",
            ["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = peerB,
            ["ETCD_INITIAL_CLUSTER_STATE"] = "existing",
            ["ETCD_LISTEN_CLIENT_URLS"] = clientB,
        });
        await ReadyAsync(b);

        await using var second = new HttpChannel(new Uri(clientB));
        var range = new RangeRequest { Key = key, Serializable = true };
        (await second.UnaryAsync(EtcdMethods.Range, range, patience)).Count.ShouldBe(1);
        Directory.GetDirectories(folder.Path).Select(Path.GetFileName).Order().ShouldBe(["a.etcd", "b.etcd"]);
    }

    [Fact]
    public async Task Member_WithEtcdsSettings_GoesByThem()
    {
        var (client, other, metrics) = (NewUrl(), NewUrl(), NewUrl());
        await File.WriteAllBytesAsync(folder.File("secret"), new byte[32]);
        await using var member = Start(
            [], $"--listen-client-urls={client},{other}", $"--listen-metrics-urls={metrics}", "--max-txn-ops=200",
            "--max-request-bytes=10485760", "--experimental-watch-progress-notify-interval=100ms",
            "--auth-token=jwt,sign-method=HS256,priv-key=secret", "--grpc-keepalive-interval=0",
            "--grpc-keepalive-timeout=10ms");
        await ReadyAsync(member);
        await using var channel = new HttpChannel(new Uri(other));
        var value = ByteString.CopyFrom(new byte[25_000]);
        var puts = Enumerable.Range(0, 200).Select(
            number => new RequestOp { RequestPut = new() { Key = ByteString.CopyFrom((byte)number), Value = value } });

        await channel.UnaryAsync(EtcdMethods.Txn, new TxnRequest { Success = { puts } }, patience);

        await using var watch = channel.Open(EtcdMethods.Watch, patience);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new() { Key = key, ProgressNotify = true } });
        (await watch.ReadAsync())!.Created.ShouldBeTrue();
        (await watch.ReadAsync())!.Events.ShouldBeEmpty();

        using var http = new HttpClient();
        (await http.GetStringAsync($"{metrics}/metrics")).ShouldContain("etcd_server_has_leader 1");
        (await http.GetAsync($"{metrics}/livez")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await PostAsync(metrics, "kv/range", """{"key":"aw=="}""")).StatusCode.ShouldBe(HttpStatusCode.NotFound);

        await PostAsync(other, "auth/user/add", """{"name":"root","password":"p"}""");
        await PostAsync(other, "auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync(client, "auth/enable", "{}");
        var login = new AuthenticateRequest { Name = "root", Password = "p" };
        (await channel.UnaryAsync(EtcdMethods.Authenticate, login, patience)).Token.Split('.').Length.ShouldBe(3);

        Task<HttpResponseMessage> PostAsync(string url, string method, string body) =>
            http.PostAsync($"{url}/v3/{method}", new StringContent(body));
    }

    [Theory]
    [InlineData("ETCD_ENABLE_V2", "true", "ETCD_ENABLE_V2=true is not supported")]
    [InlineData("ETCD_AUTH_TOKEN", "jwt,sign-method=RS256,priv-key=gone", "(see ETCD_AUTH_TOKEN)")]
    public async Task Member_WithAVariableThatCannotBe_NamesItAndEnds(string variable, string value, string said)
    {
        await using var member = Start(new() { [variable] = value }, $"--listen-client-urls={NewUrl()}");

        (await member.WaitForExitAsync()).ShouldBe(2, member.Tail());
        member.Tail().ShouldContain(said);
    }

    private static string NewUrl() => $"http://127.0.0.1:{FreePort.Probe()}";

    private static Task ReadyAsync(ChildProcess member) =>
        member.WaitForLineAsync(line => line.Contains("Server is ready"), "the server is ready");

    private ChildProcess Start(Dictionary<string, string?> variables, params string[] flags) =>
        ChildProcess.Start(Path.Combine(AppContext.BaseDirectory, "divvy"), ["server", .. flags], variables, folder.Path);
}
