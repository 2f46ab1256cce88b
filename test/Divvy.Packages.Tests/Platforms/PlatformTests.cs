using Divvy.Packages.Tests.Programs;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Platforms;

/// <summary>Samples of bench/run.py platform, which puts real processes under a starved pool, proxies and a read-only root.</summary>
[Trait("Category", "Slow")]
public sealed class PlatformTests(PlatformTests.Application application) : IClassFixture<PlatformTests.Application>
{
    /// <summary>Longer than a session. Other tests share the processors, so elections get more time.</summary>
    [InstalledFact("python3")]
    public async Task Nodes_WithAndWithoutAMember_AllStarved_KeepTheirSessions() =>
        (await RunAsync("starve", "1", "memberless")).ShouldContain("0 lost sessions and 0 elections");

    [InstalledFact("python3")]
    [Trait("Category", "Long")]
    public async Task Leader_WhosePoolNeverRecovers_LosesItsShards() =>
        (await RunAsync("dead", "1", "leader")).ShouldContain("served elsewhere");

    [InstalledFact("python3", "openssl", "nginx")]
    public async Task RollingRestart_BehindNginxWithTls_FailsNoCall() =>
        (await RunAsync("restart", "nginx-tls")).ShouldContain(" 0 failed");

    [InstalledFact("python3", "openssl", "nginx", "haproxy")]
    [Trait("Category", "Long")]
    public async Task RollingRestart_BehindTheOtherProxies_FailsNoCall() =>
        (await RunAsync("restart", "nginx", "haproxy", "haproxy-tls")).ShouldContain(" 0 failed");

    [RootFact]
    public async Task Nodes_WithoutAHomeOnAReadOnlyRoot_Serve() => (await RunAsync("readonly")).ShouldContain("added ['1', '2', '3']");

    [InstalledFact("python3")]
    [Trait("Category", "Long")]
    public async Task Nodes_AfterSwappingAddresses_ListTheNewOnes() => (await RunAsync("swap")).ShouldContain("added ['1', '2']");

    private async Task<string> RunAsync(params string[] arguments)
    {
        var environment = new Dictionary<string, string?>
        {
            ["APP"] = application.Directory,
            ["STARVE_SECONDS"] = "6",
            ["Divvy__Node__ElectionTimeout"] = "2s",
        };
        await using var run = ChildProcess.Start(PackageFeed.Repository("bench/run.py"), ["platform", .. arguments], environment);
        (await run.WaitForExitAsync(3 * Stage.Patience)).ShouldBe(0, run.Tail(120));
        return run.Tail();
    }

    public sealed class Application : IAsyncLifetime
    {
        private readonly TempDirectory folder = new("platform");

        public string Directory => folder.File("bin");

        public async Task InitializeAsync()
        {
            await TestProgram.BuildAsync(folder, "app", "bench/platform/Program.cs", TestProgram.WithEntities);
            // Another user runs it too.
            await ChildProcess.RunAsync("chmod", ["-R", "a+rX", folder.Path]);
        }

        public Task DisposeAsync()
        {
            folder.Dispose();
            return Task.CompletedTask;
        }
    }

    private sealed class RootFactAttribute : FactAttribute
    {
        public RootFactAttribute()
        {
            if (!CanMount())
                Skip = "NOT TESTED: a read-only root needs root, python3 and a mount namespace";
        }

        private static bool CanMount()
        {
            if (!Environment.IsPrivilegedProcess || InstalledFactAttribute.Find("python3") is null || InstalledFactAttribute.Find("unshare") is null)
                return false;
            using var probe = System.Diagnostics.Process.Start("unshare", ["--mount", "true"]);
            probe.WaitForExit();
            return probe.ExitCode == 0;
        }
    }
}
