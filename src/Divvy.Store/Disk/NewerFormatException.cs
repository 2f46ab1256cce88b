namespace Divvy.Store.Disk;

/// <summary>A newer release wrote the file, in a format that this one does not know. Nothing is damaged.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NewerFormatException(string file, int format, int known)
    : IOException($"{file} has format {format}, which a newer release wrote; this one knows formats up to {known}. "
        + "Start the newer release again.");
