using Divvy.Store.Disk;
using Divvy.Store.Wal;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Disk;

public sealed class PhysicalDiskTests : IDisposable
{
    private readonly string folder = Path.Combine(Path.GetTempPath(), $"divvy-disk-{Guid.NewGuid():n}");

    [Fact]
    public void Constructor_FolderInUse_IsRefusedWithItsPath()
    {
        using var first = new PhysicalDisk(folder);
        Should.Throw<DiskException>(() => new PhysicalDisk(folder)).Message.ShouldContain(folder);
        Should.Throw<DiskException>(() => new PhysicalDisk(folder)).IsInUse.ShouldBeTrue();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_ThatIsHidden_DoesNotReachAFileWatcher(bool isHidden)
    {
        using var disk = new PhysicalDisk(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, $"log{UnwatchedFiles.Suffix}"), "left by a crash");
        if (isHidden)
            disk.HideWrites();
        using var file = disk.Create("log", 10);
        using var watcher = new FileSystemWatcher(folder) { NotifyFilter = NotifyFilters.LastWrite };
        var first = new TaskCompletionSource<string?>();
        watcher.Changed += (_, change) => first.TrySetResult(change.Name);
        watcher.EnableRaisingEvents = true;

        file.Write(0, "entry"u8);
        await File.WriteAllTextAsync(Path.Combine(folder, "later"), "{}");

        (await first.Task.Within("a change")).ShouldBe(isHidden && UnwatchedFiles.WorkIn(folder) ? "later" : "log");
        (await File.ReadAllTextAsync(Path.Combine(folder, "log"))).ShouldStartWith("entry");
        disk.List().ShouldBe(["later", "log"]);
        Directory.GetFiles(folder, $"*{UnwatchedFiles.Suffix}").Length.ShouldBe(isHidden ? 0 : 1);
    }

    [Fact]
    public void Flush_Fails_IsFinalForBothDirectoriesOfAMember()
    {
        using var log = new PhysicalDisk(Path.Combine(folder, "wal"));
        using var snapshots = new PhysicalDisk(Path.Combine(folder, "snap"), log);
        var path = File.CreateSymbolicLink(Path.Combine(snapshots.Place, "unsyncable"), "/dev/null").FullName;
        using var healthy = log.Create("healthy", 1);
        using var unsyncable = snapshots.Open("unsyncable");

        foreach (var sync in new[] { unsyncable.Flush, healthy.Flush, snapshots.SyncFolder })
            Should.Throw<DiskException>(sync).Message.ShouldContain(path);
    }

    [Fact]
    public void Constructor_FolderIsAFile_SaysSo()
    {
        File.WriteAllText(folder, "in the way");
        Should.Throw<DiskException>(() => new PhysicalDisk(folder)).Message.ShouldContain(folder);
    }

    [Fact]
    public void WriteAheadLog_OnARealFolder_SurvivesReopening()
    {
        var owner = new WalIdentity(1, 2);
        using (var disk = new PhysicalDisk(folder))
        using (var log = WriteAheadLog.Create(disk, owner, new WalOptions { SegmentSize = 1 << 16 }))
        {
            log.PrepareNext();
            for (var i = 1ul; i <= 500; i++)
            {
                var entry = new Consensus.Raft.Entry(
                    new(1), new(i), Consensus.Raft.EntryKind.Command, new byte[300]);
                log.Append(null, [entry]);
                log.Commit(sync: i % 10 == 0);
            }
        }

        using var again = new PhysicalDisk(folder);
        var (reopened, content) = WriteAheadLog.Open(again, owner);
        reopened.Dispose();
        content.Entries.Count.ShouldBe(500);
        again.List().Count.ShouldBeGreaterThan(1);
    }

    public void Dispose()
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        File.Delete(folder);
    }
}
