using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Watching;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking.Transactions;

/// <summary>etcd's lock: each contender puts a key of its lease under one name, and the oldest key holds it.</summary>
internal static class LeaseLock
{
    private const string Name = "stmlock";

    /// <summary>The server does the waiting.</summary>
    public static async Task ByServerAsync(CallChannel channel, long lease, Func<Task> work)
    {
        try
        {
            var request = new LockRequest { Name = ByteString.CopyFromUtf8(Name), Lease = lease };
            await UnaryCall.MakeAsync(channel, EtcdMethods.Lock, request, default);
            await work();
        }
        finally
        {
            await UnaryCall.MakeAsync(channel, EtcdMethods.Unlock, new() { Key = KeyOf(lease) }, default);
        }
    }

    /// <summary>The client watches the key before its own.</summary>
    public static async Task ByClientAsync(CallChannel channel, long lease, Func<Task> work)
    {
        try
        {
            await QueueAsync(channel, lease);
            await work();
        }
        finally
        {
            await UnaryCall.MakeAsync(channel, EtcdMethods.DeleteRange, new() { Key = KeyOf(lease) }, default);
        }
    }

    private static ByteString KeyOf(long lease) => ByteString.CopyFromUtf8($"{Name}/{lease:x}");

    private static async Task QueueAsync(CallChannel channel, long lease)
    {
        var put = new PutRequest { Key = KeyOf(lease), Lease = lease, PrevKv = true };
        var own = await UnaryCall.MakeAsync(channel, EtcdMethods.Put, put, default);
        var before = PrefixRange.Of($"{Name}/");
        before.MaxCreateRevision = (own.PrevKv?.CreateRevision ?? own.Header.Revision) - 1;
        before.SortTarget = RangeRequest.Types.SortTarget.Create;
        before.SortOrder = RangeRequest.Types.SortOrder.Descend;
        before.Limit = 1;
        while (await UnaryCall.MakeAsync(channel, EtcdMethods.Range, before, default) is { Kvs: [var ahead] } queue)
        {
            var watcher = new WatchCreateRequest { Key = ahead.Key, StartRevision = queue.Header.Revision + 1 };
            await CountedWatch.RunAsync(channel, watcher, watchers: 1, events: 1, default);
        }
    }
}
