using Divvy.Rpc.Serialization;
using Google.Protobuf;

namespace Divvy.Rpc.Etcd;

public sealed partial class WatchResponse : ISharesEncoding
{
    /// <summary>All <see cref="Events"/>, as encoded responses that have nothing else. Set it only if this response has
    /// just a header and an id besides.</summary>
    internal List<byte[]>? EncodedEvents { get; set; }

    (IMessage Head, List<byte[]> Tail)? ISharesEncoding.Split() =>
        EncodedEvents is null ? null : (new WatchResponse { Header = Header, WatchId = WatchId }, EncodedEvents);
}
