using System.Runtime.CompilerServices;
using Divvy.Coordination.Mirror;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Coordination.Routing;

/// <summary>Bounds what it costs when many routers of a large namespace connect at once: they share one encoded table,
/// and only a few have a copy of it on its way. Thread-safe.</summary>
internal sealed class LargeTables
{
    /// <summary>Such a table has about a megabyte.</summary>
    public const int MinShards = 10_000;

    public const int MaxSending = 8;

    /// <summary>By the shards of a snapshot. The garbage collector decides how long a table is kept.</summary>
    private readonly ConditionalWeakTable<object, WeakReference<Table>> tables = [];

    /// <summary>Held while a table is sent.</summary>
    public SemaphoreSlim Sending { get; } = new(MaxSending);

    public void Finish(RoutingUpdate update, NamespaceSnapshot space, IEnumerable<Route> routes)
    {
        Table? table;
        lock (tables)
        {
            if (!tables.TryGetValue(space.Shards, out var known) || !known.TryGetTarget(out table)
                || table.Space.Instances != space.Instances || table.Space.Config != space.Config)
            {
                Route[] all = [.. routes];
                table = new(space, all, new RoutingUpdate { Routes = { all } }.ToByteArray());
                tables.AddOrUpdate(space.Shards, new(table));
            }
        }
        update.Finish(table.Routes, table.Encoded);
    }

    private sealed record Table(NamespaceSnapshot Space, Route[] Routes, byte[] Encoded);
}
