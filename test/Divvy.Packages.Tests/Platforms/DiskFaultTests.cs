using Divvy.TestKit;

namespace Divvy.Packages.Tests.Platforms;

/// <summary>A sample of bench/run.py disks faults, which fails system calls of real processes.</summary>
[Trait("Category", "Slow")]
public sealed class DiskFaultTests
{
    [InstalledFact("gcc", "python3", "etcdctl")]
    public Task Server_LogOrSnapshotFails_ExitsAndLosesNothing() => ExitsAsync(
        3, "server", "1", "running (fsync|write):.member.wal.N", "running fsync:.member.snap.next");

    [InstalledFact("gcc", "python3", "etcdctl")]
    public Task Node_DirectoryOrIdentityFails_ExitsAndLosesNothing() => ExitsAsync(
        3, "node", "1", "restart fsync:.node.json", "restart open:.lock", "restart list:.member.wal");

    private static async Task ExitsAsync(int faults, params string[] arguments)
    {
        await using var run = ChildProcess.Start(PackageFeed.Repository("bench/run.py"), ["disks", "faults", .. arguments]);
        (await run.WaitForExitAsync(2 * Stage.Patience)).ShouldBe(0, run.Tail(40));
        run.Lines[^1].ShouldEndWith($": {faults} exited; 0 writes lost");
    }
}
