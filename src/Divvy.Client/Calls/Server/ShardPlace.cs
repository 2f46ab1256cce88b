using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Core.Identity;

namespace Divvy.Client.Calls.Server;

/// <summary>What handlers of one shard find around them, for one generation: a generation belongs to one session for
/// ever.</summary>
internal sealed class ShardPlace
{
    public ShardPlace(ShardHost host, ShardId shard, Generation generation)
    {
        (Namespace, Shard, Generation) = (host.Namespace, shard, generation);
        Name = ShardScope.Name(Namespace, shard, host.Session);
        var before = ExecutionContext.Capture()!;
        ShardScope.Enter(null, Name, shard, host.Stamps);
        Context = ExecutionContext.Capture()!;
        ExecutionContext.Restore(before);
    }

    public string Namespace { get; }

    public ShardId Shard { get; }

    public Generation Generation { get; }

    /// <summary>In a <see cref="ShardScope"/>.</summary>
    public string Name { get; }

    /// <summary>In here <see cref="ShardScope"/> names the shard.</summary>
    public ExecutionContext Context { get; }
}
