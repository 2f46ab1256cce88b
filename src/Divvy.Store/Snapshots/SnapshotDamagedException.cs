namespace Divvy.Store.Snapshots;

/// <summary>A snapshot file is not as it was written. The message names the file and the offset.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SnapshotDamagedException : IOException
{
    private const string Rejoin =
        "Restore this member from another snapshot, or remove it and let it rejoin with an empty data directory.";

    public SnapshotDamagedException(string file, long offset, string what)
        : this(file, offset, what, Rejoin)
    {
    }

    internal SnapshotDamagedException(string file, long offset, string what, string advice)
        : base($"the snapshot is damaged: {file} at offset {offset}: {what}. {advice}") => FileName = file;

    public string FileName { get; }
}
