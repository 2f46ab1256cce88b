namespace Divvy.Node.Memory;

/// <summary>The process's heap and its member's store at one moment.</summary>
/// <param name="AllocatedBytes">All that the process has ever allocated.</param>
/// <param name="CommittedBytes">The memory that the heap has taken from the system.</param>
/// <param name="StoreBytes">The size of the store.</param>
/// <param name="Revision">The store's revision.</param>
internal readonly record struct HeapSample(long AllocatedBytes, long CommittedBytes, long StoreBytes, long Revision);
