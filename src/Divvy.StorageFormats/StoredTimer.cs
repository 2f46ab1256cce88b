namespace Divvy.StorageFormats;

internal sealed partial class StoredTimer
{
    /// <summary>The timer that was set last. The ones before it only fire the occurrences that were due then.</summary>
    public StoredTimer Latest => Successor?.Latest ?? this;
}
