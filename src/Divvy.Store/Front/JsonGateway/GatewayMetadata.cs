using Divvy.Rpc;
using Microsoft.AspNetCore.Http;

namespace Divvy.Store.Front.JsonGateway;

/// <summary>The headers that become metadata of a call: those that the store looks at. A token comes as it is, without
/// a scheme before it.</summary>
internal static class GatewayMetadata
{
    private static readonly (string Header, string Name)[] passed =
    [
        ("Grpc-Metadata-Authorization", "authorization"),
        ("Authorization", "authorization"),
        ("Grpc-Metadata-Token", "token"),
        ("Grpc-Metadata-Hasleader", "hasleader"),
    ];

    public static RpcCallOptions Of(HttpContext http)
    {
        var metadata = RpcMetadata.Empty;
        foreach (var (header, name) in passed)
        {
            // What metadata cannot hold is no token either, and is refused as one that is not known.
            if (http.Request.Headers[header] is [{ } value, ..])
                metadata = metadata.With(name, value.AsSpan().ContainsAnyExceptInRange(' ', '~') ? "" : value);
        }

        return metadata.Count == 0 ? RpcCallOptions.Default : new RpcCallOptions { Metadata = metadata };
    }
}
