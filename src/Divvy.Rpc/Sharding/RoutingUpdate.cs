using Divvy.Rpc.Serialization;
using Google.Protobuf;

namespace Divvy.Rpc.Sharding;

public sealed partial class RoutingUpdate : ISharesEncoding
{
    private (IMessage Head, List<byte[]> Tail)? parts;

    /// <summary>Adds all routes. Nothing may change afterwards.</summary>
    /// <param name="routes">The routes.</param>
    /// <param name="encoded">An update that has nothing else, encoded.</param>
    internal void Finish(Route[] routes, byte[] encoded)
    {
        parts = (Clone(), [encoded]);
        Routes.AddRange(routes);
    }

    (IMessage Head, List<byte[]> Tail)? ISharesEncoding.Split() => parts;
}
