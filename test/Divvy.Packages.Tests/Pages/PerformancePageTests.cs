using Divvy.TestKit;

namespace Divvy.Packages.Tests.Pages;

public sealed class PerformancePageTests
{
    [InstalledFact("python3")]
    public async Task PageAndReadme_HaveTheMeasuredFigures()
    {
        await using var run = ChildProcess.Start(PackageFeed.Repository("bench/run.py"), ["page", "check"]);

        (await run.WaitForExitAsync()).ShouldBe(0, run.Tail());
    }
}
