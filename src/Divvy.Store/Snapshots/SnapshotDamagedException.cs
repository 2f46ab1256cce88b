namespace Divvy.Store.Snapshots;

/// <summary>A snapshot file is not as it was written. The message names the file and the offset.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SnapshotDamagedException(string file, long offset, string what)
    : IOException($"the snapshot is damaged: {file} at offset {offset}: {what}. "
        + "Restore this member from another snapshot, or remove it and let it rejoin with an empty data directory.")
{
    public string FileName { get; } = file;
}
