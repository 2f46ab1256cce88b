namespace Divvy.Rpc;

/// <summary>A copy of the store's keys about crashes, for nodes without disks, whose store those crashes can destroy
/// (docs/design/containment.md). Implementations are thread-safe.</summary>
internal interface ICrashBackup
{
    /// <summary>Makes one attempt, and ignores a failure. A copy with a higher revision stays.</summary>
    /// <param name="key">The key in the store.</param>
    /// <param name="value">Its value; null: it was deleted.</param>
    /// <param name="revision">The revision of that change.</param>
    Task TrySaveAsync(string key, byte[]? value, long revision);

    /// <summary>Returns all copies, or none after a failure.</summary>
    Task<List<(string Key, byte[] Value)>> TryLoadAsync();
}
