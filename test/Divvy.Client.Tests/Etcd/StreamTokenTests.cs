using Divvy.Client.Etcd;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Client.Tests.Etcd;

/// <summary>The ways in which later versions of etcd than 3.4.23 reject the token of a stream.</summary>
public sealed class StreamTokenTests
{
    private readonly ScriptedChannel channel = new();
    private int logins;

    public StreamTokenTests() => channel.On(
        EtcdMethods.Authenticate, (_, _) => Task.FromResult(new AuthenticateResponse { Token = $"t{++logins}" }));

    [Theory]
    [InlineData("Unauthenticated desc = etcdserver: invalid auth token")]
    [InlineData("InvalidArgument desc = etcdserver: revision of auth store is old")]
    [InlineData("InvalidArgument desc = etcdserver: user name is empty")]
    public async Task WatchAsync_CanceledForItsToken_ResumesWithANewOne(string reason)
    {
        channel.OnStream(EtcdMethods.Watch, async (_, responses, call) => await responses.WriteAsync(new()
        {
            Header = new() { Revision = 7 },
            Created = true,
            Canceled = call.Metadata.Get("token") == "t1",
            CancelReason = $"rpc error: code = {reason}",
        }));
        await using var client = Connect();
        await using var watch = new WatchProbe(client.WatchAsync(EtcdRange.Key("a"), WatchOptions.Default));

        (await watch.NextAsync()).Revision.ShouldBe(7);
        logins.ShouldBe(2);
    }

    [Fact]
    public async Task WatchAsync_StoreRestartsAfterTheLogin_LogsInAgain()
    {
        var streams = 0;
        channel.OnStream(EtcdMethods.Watch, async (_, responses, _) => await responses.WriteAsync(++streams switch
        {
            1 or 3 => new() { Created = true, Canceled = true, CancelReason = "etcdserver: permission denied" },
            2 => throw new RpcException(RpcStatusCode.Unavailable, "connection reset"),
            _ => new() { Header = new() { Revision = 7 }, Created = true },
        }));
        await using var client = Connect();
        await using var watch = new WatchProbe(client.WatchAsync(EtcdRange.Key("a"), WatchOptions.Default));

        (await watch.NextAsync()).Revision.ShouldBe(7);
    }

    [Fact]
    public async Task KeepAliveOnceAsync_TokenOfTheStreamExpires_RenewsOnANewStream()
    {
        channel.OnStream(EtcdMethods.LeaseKeepAlive, async (requests, responses, _) =>
        {
            await responses.WriteAsync(new() { ID = (await requests.ReadAsync()).ID, TTL = 5 });
            await requests.ReadAsync();
            throw new RpcException(RpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        });
        await using var client = Connect();

        for (var renewal = 1; renewal <= 4; renewal++)
        {
            (await client.KeepAliveOnceAsync(1)).ShouldBe(TimeSpan.FromSeconds(5));
            logins.ShouldBe(renewal);
        }
    }

    [Fact]
    public void Options_AsText_HaveNoPassword() =>
        $"{TestClients.Options("a:1") with { User = "divvy", Password = "secret" }}".ShouldNotContain("secret");

    private EtcdClient Connect() =>
        new(TestClients.Options("a:1") with { Channels = _ => channel, User = "divvy", Password = "secret" });
}
