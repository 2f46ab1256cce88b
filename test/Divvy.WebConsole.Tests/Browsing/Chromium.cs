using Divvy.TestKit;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

/// <summary>One browser for all tests.</summary>
[CollectionDefinition(nameof(Chromium))]
public sealed class Chromium : IAsyncLifetime, ICollectionFixture<Chromium>
{
    private IPlaywright? playwright;
    private IBrowser? browser;

    public static string? Program { get; } = (
        from name in new[] { "chromium", "chromium-browser", "google-chrome" }
        from folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        select Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    public async Task InitializeAsync()
    {
        if (Program is null)
            return;
        Assertions.SetDefaultExpectTimeout((float)Eventually.Patience.TotalMilliseconds);
        playwright = await Playwright.CreateAsync();
        browser = await playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = Program,
            Args = ["--disable-gpu", "--disable-quic", "--disable-lcd-text", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
        });
    }

    public async Task DisposeAsync()
    {
        await (browser?.DisposeAsync() ?? default);
        playwright?.Dispose();
    }

    /// <summary>Opens a page of the console, by way of the login if a user is named.</summary>
    internal async Task<Tab> OpenAsync(TestCluster cluster, string path = "", string? user = TestCluster.Admin, string? root = null)
    {
        var context = await browser!.NewContextAsync(new() { ViewportSize = new() { Width = 1280, Height = 800 } });
        context.SetDefaultTimeout((float)Eventually.Patience.TotalMilliseconds);
        var tab = new Tab(await context.NewPageAsync(), root ?? cluster.Console, cluster.Log);
        await tab.Page.GotoAsync(tab.Root + path);
        if (user is not null)
            await tab.LogInAsync(user);
        return tab;
    }
}
