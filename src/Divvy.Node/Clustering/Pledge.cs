namespace Divvy.Node.Clustering;

/// <summary>A node's word that one candidate, and no other, may found the cluster in one of its rounds.</summary>
/// <param name="Disk">The candidate.</param>
/// <param name="Round">Its round.</param>
internal sealed record Pledge(ulong Disk, long Round);
