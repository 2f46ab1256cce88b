using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary>A single server's store goes back, while its instance keeps running (D7 and D9).</summary>
[Trait("Category", "Slow")]
public sealed class OutlivingInstanceTests : IDisposable
{
    private readonly TempDirectory folder = new();
    private readonly string listen = $"127.0.0.1:{FreePort.Probe()}";
    private readonly string admin = $"127.0.0.1:{FreePort.Probe()}";

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task Write_OfAnOwnerThatIsAheadOfAnOldVolume_StopsTheServer_UntilGenerationsAreRaised()
    {
        await using var first = await StartServerAsync("data", sessionTtl: "20s");
        await using var instance = await StartInstanceAsync();
        using var http = new HttpClient { BaseAddress = new(instance.Urls.Single()) };
        (await AddAsync()).ShouldBe("1");
        first.Pause();
        folder.Copy("data", "old");
        first.Resume();
        (await AddAsync()).ShouldBe("2");
        await first.KillAsync();
        await using var second = await StartServerAsync("old", sessionTtl: "20s");

        var ahead = http.PostAsync("/a", null);

        await second.WaitForLineAsync(line => line.Contains("stopped following"), "the server notices the loss");
        (await RunAsync("safe", "--server", admin)).ShouldNotBe(ExitCode.Ok);
        (await RunAsync("store", "raise-generations", "--endpoints", listen)).ShouldBe(ExitCode.Ok);
        using var response = await ahead;
        var next = response.StatusCode == HttpStatusCode.OK ? await response.Content.ReadAsStringAsync() : await AddAsync();
        next.ShouldBe("2");

        async Task<string> AddAsync()
        {
            var count = "";
            await Eventually.HoldsAsync(async () =>
            {
                using var added = await http.PostAsync("/a", null);
                added.StatusCode.ShouldBe(HttpStatusCode.OK);
                count = await added.Content.ReadAsStringAsync();
            });
            return count;
        }
    }

    [Fact]
    public async Task Timer_ThatWasFiringDuringTheOutage_WaitsForTheEndOfTheRestoresPause()
    {
        await using var first = await StartServerAsync("data", sessionTtl: "5s");
        await using var instance = await StartInstanceAsync();
        var alarm = instance.Services.GetRequiredService<EntityClient>().Get<HeldAlarm>("a");
        var bell = instance.Services.GetRequiredService<HeldAlarm.Bell>();
        await alarm.SetAsync();
        await bell.Rung.Task.Within("the first firing");
        (await RunAsync("store", "snapshot", "save", folder.File("backup.db"), "--endpoints", listen)).ShouldBe(ExitCode.Ok);
        await first.KillAsync();
        bell.MayGoOn.SetResult();

        (await RunAsync("store", "restore", folder.File("backup.db"), "--data-dir", folder.File("restored"), "--pause")).ShouldBe(ExitCode.Ok);
        await using var second = await StartServerAsync("restored", sessionTtl: "5s");

        await second.WaitForLineAsync(line => line.Contains("Raised all generations"), "the end of the restore");
        await alarm.CountAsync();
        (await RunAsync("ns", "pause", "default", "--server", admin)).ShouldBe(ExitCode.Ok);
        (await alarm.CountAsync()).ShouldBe(0);
        (await RunAsync("ns", "resume", "default", "--server", admin)).ShouldBe(ExitCode.Ok);
        await Eventually.Until(async () => await alarm.CountAsync() == 1, "the firing");
    }

    [Fact]
    public async Task Instance_WhoseServerStartsOnAnotherStore_DoesNotJoinIt_UntilGenerationsAreRaised()
    {
        await using var first = await StartServerAsync("data", sessionTtl: "5s");
        await using var instance = await StartInstanceAsync();
        await first.KillAsync();

        await using var second = await StartServerAsync("mistyped", sessionTtl: "5s");

        await second.WaitForLineAsync(line => line.Contains("has another store"), "the rejection");
        await Eventually.Until(() => !instance.GetHost().HasSession, "the end of the former session");
        (await RunAsync("store", "raise-generations", "--endpoints", listen)).ShouldBe(ExitCode.Ok);
        await Eventually.Until(() => instance.GetHost().HasSession, "a session in the other cluster");
    }

    private static async Task<ExitCode> RunAsync(params string[] words) => await new CapturedConsole().RunAsync(words);

    private async Task<WebApplication> StartInstanceAsync()
    {
        var builder = TestApplication.CreateBuilder();
        builder.Configuration["Divvy:Servers"] = listen;
        builder.Configuration["Divvy:Entities:CallTimeout"] = "00:02:00";
        builder.Services.AddSingleton<HeldAlarm.Bell>().AddShardStore("default").AddEntity<HeldAlarm>();
        var instance = builder.Build();
        instance.MapPost("/{key}", (string key, ShardStore store) => store.UpdateAsync<int>(key, count => count + 1)).RequireShard("key");
        await instance.StartAsync();
        await Eventually.Until(() => instance.GetHost().HasSession, "the first session");
        return instance;
    }

    private async Task<ChildProcess> StartServerAsync(string data, string sessionTtl)
    {
        var server = DivvyProcess.Start(
            "server", "--data-dir", folder.File(data), "--listen", listen, "--http", admin, "--namespace", "default", "--shards", "1",
            "--session-ttl", sessionTtl);
        await server.WaitForLineAsync(line => line.Contains("Server is ready"), "the server is ready");
        server.Lines.ShouldNotContain(line => line.Contains("present but empty"));
        return server;
    }
}

public sealed class HeldAlarm(HeldAlarm.Bell bell) : Entity<int>
{
    public void Set() => Schedule<HeldAlarm>("ring", TimeSpan.Zero).Ring();

    public async Task RingAsync()
    {
        bell.Rung.TrySetResult();
        await bell.MayGoOn.Task;
        State++;
    }

    [ReadOnly]
    public int Count() => State;

    public sealed class Bell
    {
        public TaskCompletionSource Rung { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayGoOn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
