using System.Net;
using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Rpc;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Divvy.Lab.Tests.EtcdLab.Stages;

/// <summary>A member rejects some requests, and then serves again.</summary>
public sealed class MemberCallsTests : IAsyncLifetime
{
    private readonly ManualTimeProvider time = new();
    private readonly LabHttp http = new();
    private WebApplication member = null!;
    private BenchSession session = null!;
    private MemberCalls calls = null!;
    private RpcStatusCode rejection = RpcStatusCode.Unavailable;
    private int rejections;
    private int requests;

    public async Task InitializeAsync()
    {
        var builder = TestApplication.CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        member = builder.Build();
        member.Run(RespondAsync);
        await member.StartAsync();
        var target = new LabTarget(new() { Endpoints = [new Uri(member.Urls.Single())] }, [], []);
        session = await target.ConnectAsync(default);
        calls = new MemberCalls(target, session, http, default);
    }

    public async Task DisposeAsync()
    {
        await session.DisposeAsync();
        await member.DisposeAsync();
        http.Dispose();
    }

    [Fact]
    public async Task Settle_AMemberThatIsUnavailable_FailsAtOnce()
    {
        rejections = 1;

        await Should.ThrowAsync<CommandException>(calls.SettleAsync());
    }

    [Fact]
    public async Task Recover_AMemberThatIsStillUnavailable_WaitsForIt()
    {
        rejections = 3;

        await RecoverAsync();

        requests.ShouldBe(4);
    }

    [Fact]
    public async Task Recover_AMemberThatStaysUnavailable_FailsAndNamesIt()
    {
        rejections = int.MaxValue;

        var failure = await Should.ThrowAsync<CommandException>(RecoverAsync());

        failure.Message.ShouldContain(new Uri(member.Urls.Single()).Authority);
        requests.ShouldBeGreaterThan(1);
    }

    [Fact]
    public async Task Recover_AMemberWithAnotherFailure_FailsAtOnce()
    {
        rejections = 1;
        rejection = RpcStatusCode.DataLoss;

        await Should.ThrowAsync<CommandException>(RecoverAsync());
    }

    /// <summary>Lets a second pass whenever the lab waits to retry.</summary>
    private async Task RecoverAsync()
    {
        var recovering = calls.RecoverAsync(time);
        while (!recovering.IsCompleted)
        {
            await Eventually.Until(() => recovering.IsCompleted || time.ArmedTimers > 0, "a retry or the end");
            time.Advance(TimeSpan.FromSeconds(1));
        }
        await recovering;
    }

    private async Task RespondAsync(HttpContext context)
    {
        await context.Request.Body.CopyToAsync(Stream.Null);
        context.Response.ContentType = "application/grpc";
        var status = Interlocked.Increment(ref requests) <= rejections ? rejection : RpcStatusCode.OK;
        byte[] responseWithEmptyHeader = [0, 0, 0, 0, 2, 0x0a, 0];
        if (status == RpcStatusCode.OK)
            await context.Response.Body.WriteAsync(responseWithEmptyHeader);
        context.Response.AppendTrailer("grpc-status", $"{(int)status}");
    }
}
