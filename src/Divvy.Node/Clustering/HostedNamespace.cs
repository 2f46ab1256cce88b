using Divvy.Coordination.Layout;
using Divvy.Core.Keys;

namespace Divvy.Node.Clustering;

/// <summary>A namespace that a memberless node asks a member to create. The member may run an earlier version of the
/// application, which does not host it.</summary>
internal sealed record HostedNamespace(string Name, int Shards, NamespaceLayout Layout)
{
    /// <summary>Each may hold 1 MiB at least, and all together have to fit into the store.</summary>
    public const int MaxShards = 500;

    internal bool IsValid => StoreLayout.IsName(Name) && Shards is >= 1 and <= MaxShards
        && Layout is NamespaceLayout.Fixed or NamespaceLayout.Ranges;

    internal NamespaceConfig Config => new() { Shards = Shards, Layout = Layout };
}
