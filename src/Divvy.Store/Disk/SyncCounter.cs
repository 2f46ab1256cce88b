namespace Divvy.Store.Disk;

/// <summary>A disk that counts the syncs that have returned, which tells a slow disk from one that hangs.</summary>
internal sealed class SyncCounter(IDisk disk) : IDisk
{
    private long syncs;

    public long Syncs => Interlocked.Read(ref syncs);

    public string Place => disk.Place;

    public IReadOnlyList<string> List() => disk.List();

    public IDiskFile Open(string name) => new CountedFile(this, disk.Open(name));

    public Stream OpenRead(string name) => disk.OpenRead(name);

    public IDiskFile Create(string name, long size) => new CountedFile(this, disk.Create(name, size));

    public void Rename(string from, string to) => disk.Rename(from, to);

    public void Delete(string name) => disk.Delete(name);

    public void SyncFolder()
    {
        disk.SyncFolder();
        Interlocked.Increment(ref syncs);
    }

    public void Dispose() => disk.Dispose();

    private sealed class CountedFile(SyncCounter counter, IDiskFile file) : IDiskFile
    {
        public string Name => file.Name;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> data) => file.Write(offset, data);

        public void SetLength(long length) => file.SetLength(length);

        public void Flush()
        {
            file.Flush();
            Interlocked.Increment(ref counter.syncs);
        }

        public void Dispose() => file.Dispose();
    }
}
