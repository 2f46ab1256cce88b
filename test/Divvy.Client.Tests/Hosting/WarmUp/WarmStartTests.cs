using System.Collections.Concurrent;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Divvy.Client.Tests.Calls;
using Divvy.Client.Tests.EndToEnd;
using Divvy.Core.Hosting;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Tests.Hosting.WarmUp;

public sealed class WarmStartTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> happened = [];
    private readonly CollectedLog log = new(LogLevel.Warning);
    private LocalCluster server = null!;

    public async Task InitializeAsync()
    {
        server = await LocalCluster.StartAsync("counters", 2);
    }

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Fact]
    public async Task Start_ByDefault_CallsItselfAndRunsTheHookBeforeItRegisters()
    {
        await RegisterAsync(options => options.WarmUp = (services, _) =>
        {
            happened.Enqueue($"hook, session: {services.GetRequiredService<ShardHost>().HasSession}");
            return Task.CompletedTask;
        });
        happened.ShouldBe(["OPTIONS /_divvy/warm-up", "connection", "hook, session: False"]);
        log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Rehearse_OnAStoppedClock_TakesAShardThroughAWholeMove()
    {
        var options = new ShardHostOptions { Namespace = "counters", InstanceId = "a" };

        var calls = await MoveWarmUp.RehearseAsync(options, new ManualTimeProvider(), default).Within("the rehearsal");

        calls.ShouldBe([HandlerKind.PrepareAdd, HandlerKind.Add, HandlerKind.PrepareDrop, HandlerKind.Drop]);
    }

    [Fact]
    public async Task Start_SwitchedOff_CallsNothing()
    {
        await RegisterAsync(options => options.WarmUpTimeout = TimeSpan.Zero);
        happened.ShouldBeEmpty();
        log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Start_HookThrows_RegistersAndSaysSo()
    {
        await RegisterAsync(options => options.WarmUp = (_, _) => throw new IOException("no database"));
        log.Lines.ShouldContain(line => line.Contains("WarmUp failed"));
    }

    [Fact]
    public async Task Start_HookNeverEnds_RegistersAndSaysSo()
    {
        await RegisterAsync(options =>
        {
            options.WarmUp = (_, _) => new TaskCompletionSource().Task;
            options.WarmUpTimeout = TimeSpan.FromMilliseconds(200);
        });
        log.Lines.ShouldContain(line => line.Contains("WarmUpTimeout"));
    }

    [Theory]
    [InlineData("http://[::]:8080", "http://127.0.0.1:8080")]
    [InlineData("https://0.0.0.0:443 http://[::1]:80", "http://[::1]:80")]
    [InlineData("http://unix:/run/app.sock", null)]
    public void OwnAddress_Listening_IsThisProcess(string listening, string? expected) =>
        WarmStart.OwnAddress(listening.Split(' ')).ShouldBe(expected);

    private async Task RegisterAsync(Action<ShardHostOptions> configure)
    {
        var builder = TestApplication.CreateBuilder();
        builder.Logging.AddProvider(log);
        builder.Services.AddShardHost<CounterHandler>("counters", configure + (options => options.Servers = [server.Address]));
        builder.Services.AddShardCalls("counters", options => options.AcceptConnection = _ => new(Note("connection")));
        builder.Services.AddShardCallHandler<Add, bool>((_, _, _) => new(Note("call")));
        await using var app = builder.Build();
        app.Use((context, next) =>
        {
            Note($"{context.Request.Method} {context.Request.Path}");
            return next(context);
        });
        app.Map("/{**key}", () => Note("endpoint")).RequireShard("key");
        await Eventually.Within(app.StartAsync(), "the start");
        var host = app.Services.GetRequiredService<ShardHost>();
        await Eventually.Until(() => host.HasSession, "a session");
        host.Kill();
    }

    private bool Note(string what)
    {
        happened.Enqueue(what);
        return true;
    }
}
