namespace Divvy.Coordination.Safety;

/// <summary>Where a running server is.</summary>
/// <param name="Server">Its ID.</param>
/// <param name="Member">Its member of the store; 0: the store is an external etcd.</param>
/// <param name="Zone">Empty: it has none.</param>
internal sealed record ServerZone(string Server, ulong Member, string Zone);
