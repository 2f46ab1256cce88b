using System.IO.MemoryMappedFiles;
using Divvy.TestKit;

namespace Divvy.Soak.Nodes;

/// <summary>Sets the date of all nodes ahead at one instant, so that retentions of days pass within a soak.</summary>
internal sealed class NodeClock : IDisposable
{
    private readonly TempDirectory folder = new("clock");
    private readonly MemoryMappedFile file;
    private readonly MemoryMappedViewAccessor offset;

    public NodeClock()
    {
        file = MemoryMappedFile.CreateFromFile(OffsetPath, FileMode.CreateNew, null, sizeof(long));
        offset = file.CreateViewAccessor();
    }

    /// <summary>The environment of a process that follows this clock.</summary>
    public Dictionary<string, string?> Variables => new() { ["LD_PRELOAD"] = LibraryPath, ["DIVVY_CLOCK_OFFSET"] = OffsetPath };

    private string OffsetPath => folder.File("offset");

    private string LibraryPath => folder.File("clock.so");

    public Task BuildAsync() =>
        ChildProcess.RunAsync("gcc", ["-O2", "-shared", "-fPIC", "-o", LibraryPath, Path.Combine(AppContext.BaseDirectory, "Nodes", "clock.c"), "-ldl"]);

    public void Advance(TimeSpan time) => offset.Write(0, offset.ReadInt64(0) + (long)time.TotalSeconds);

    public void Dispose()
    {
        offset.Dispose();
        file.Dispose();
        folder.Dispose();
    }
}
