using System.Net;
using System.Net.Sockets;
using System.Text;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Hosting;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Tests.Calls;

/// <summary>What callers are told when an instance takes no calls, and applications when they are wired wrongly.</summary>
public sealed class CallConnectionTests
{
    [Theory]
    [InlineData(HttpProtocols.Http2, "HTTP/2 only")]
    [InlineData(HttpProtocols.Http1, "AddShardCallHandler")]
    public async Task ConnectAsync_PortTakesNoCalls_SaysWhy(HttpProtocols protocols, string reason)
    {
        var builder = TestApplication.CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocols));
        await using var app = builder.Build();
        await app.StartAsync();
        using var lines = new CallConnectionPool("counters", new ShardCallOptions().ForConnections(), TimeProvider.System);
        var failure = await Should.ThrowAsync<HttpRequestException>(lines.ConnectAsync(app.Urls.Single(), default));
        failure.Message.ShouldContain(reason);
    }

    /// <summary>As a frozen process is, or one behind a broken network: connections stand, and nobody says a word.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task SendAsync_InstanceFallsSilent_EndsBeforeTheDeadline()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var lines = new CallConnectionPool("counters", new ShardCallOptions().ForConnections(), TimeProvider.System);
        var connecting = lines.ConnectAsync($"http://{silent.LocalEndpoint}", default);
        using var accepted = await silent.AcceptSocketAsync();
        await accepted.ReceiveAsync(new byte[1_000]);
        await accepted.SendAsync(Encoding.ASCII.GetBytes(
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: divvy-call\r\n\r\n"));
        var call = new RelayedCall { DueMs = Environment.TickCount64 + 60_000 };
        var line = await connecting;
        var head = new CallHead { Shard = "s1"u8, Method = "add"u8 };
        (await Eventually.Within(line.SendAsync(call, head, default, default).AsTask(), "the end of the line"))
            .ShouldBe(CallStatus.Broken);
        call.Failure!.Message.ShouldContain("nothing was received");
        line.IsOpen.ShouldBeFalse();
    }

    [Fact]
    public async Task AcceptConnection_SaysNo_EndsTheCallWithTheReason()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 1, options =>
        {
            options.Deadline = TimeSpan.FromSeconds(1);
            options.AcceptConnection = context => new(context.Request.Headers.Authorization == "Bearer secret");
        });
        var failure = await Should.ThrowAsync<ShardCallException>(
            cluster.Caller.CallAsync<Add, long>("a", new Add(1)).AsTask());
        failure.Message.ShouldContain("403");
        failure.MayHaveRun.ShouldBeFalse();
        using var known = cluster.NewCaller(options =>
            options.PrepareConnection = request => request.Headers.Authorization = new("Bearer", "secret"));
        (await known.CallAsync<Add, long>("a", new Add(1))).ShouldBe(1);
    }

    [Fact]
    public void AddShardCalls_WithoutARouter_SaysWhatIsMissing()
    {
        using var services = new ServiceCollection().AddLogging().AddShardCalls("counters").BuildServiceProvider();
        Should.Throw<InvalidOperationException>(() => services.GetRequiredService<ShardCaller>())
            .Message.ShouldContain("AddShardRouter(\"counters\")");
    }

    [Fact]
    public void AddShardCalls_WrongOptions_NamesEachOfThem()
    {
        using var services = new ServiceCollection().AddShardCalls("counters", options =>
        {
            options.Deadline = TimeSpan.Zero;
            options.MaxMessageBytes = 1;
        }).BuildServiceProvider();
        var failure = Should.Throw<OptionsValidationException>(() =>
            services.GetRequiredService<IOptionsMonitor<ShardCallOptions>>().Get("counters"));
        failure.Message.ShouldContain("Deadline");
        failure.Message.ShouldContain("MaxMessageBytes");
    }

    [Fact]
    public void AddShardCallHandler_TwoForOneName_NamesIt()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddShardHost<CounterHandler>("counters", options => options.Servers = [new("http://127.0.0.1:1")]);
        builder.Services.AddShardCallHandler<Add, long>((_, _, _) => new(1));
        builder.Services.AddShardCallHandler<Add, long>((_, _, _) => new(2));
        using var app = (IDisposable)builder.Build();
        Should.Throw<InvalidOperationException>(() => ((WebApplication)app).Services.GetServices<IHostedService>().ToList())
            .Message.ShouldContain("'add'");
    }

    [Fact]
    public void AddShardCallHandler_ClassThatIsNone_IsRefused() =>
        Should.Throw<ArgumentException>(() => new ServiceCollection().AddShardCallHandler<CounterHandler>())
            .Message.ShouldContain("CounterHandler");
}
