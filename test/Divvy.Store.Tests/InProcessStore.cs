using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Rpc.InProcess;
using Google.Protobuf;

namespace Divvy.Store.Tests;

/// <summary>Calls a store's services without a socket.</summary>
internal static class InProcessStore
{
    public static InProcessChannel Connect(this EmbeddedStore store)
    {
        var services = new RpcServices();
        store.MapTo(services);
        return new InProcessChannel(services);
    }

    /// <summary>Returns the revision of the write.</summary>
    public static async Task<long> PutAsync(this InProcessChannel channel, string key, string value, long lease = 0)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value), Lease = lease };
        return (await channel.UnaryAsync(EtcdMethods.Put, put)).Header.Revision;
    }
}
