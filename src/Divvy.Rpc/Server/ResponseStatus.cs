using System.Globalization;
using System.Text;
using Divvy.Rpc.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Divvy.Rpc.Server;

/// <summary>Writes a status into a response: as trailers after messages, or as headers of an answer that has no body
/// (Trailers-Only).</summary>
internal static class ResponseStatus
{
    private static readonly StringValues ok = "0";

    /// <summary>The trailers are filled in place: Kestrel refuses a dictionary that is not its own.</summary>
    public static void WriteTrailers(IFeatureCollection features, RpcStatus status) =>
        Write(features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers, status);

    public static void WriteTrailersOnly(IFeatureCollection features, RpcStatus status) =>
        Write(features.GetRequiredFeature<IHttpResponseFeature>().Headers, status);

    /// <summary>No more than a header needs: grpc-js leaves an escaped colon as it is, and clients match the
    /// texts.</summary>
    private static string Escape(string detail)
    {
        var bytes = Encoding.UTF8.GetBytes(detail);
        var text = new StringBuilder(bytes.Length);
        for (var i = 0; i < bytes.Length; i++)
        {
            var octet = (char)bytes[i];
            if (octet is > ' ' and <= '~' and not '%' || (octet == ' ' && i > 0 && i < bytes.Length - 1))
                text.Append(octet);
            else
                text.Append(Uri.HexEscape(octet));
        }

        return text.ToString();
    }

    private static void Write(IHeaderDictionary headers, RpcStatus status)
    {
        if (ReferenceEquals(status, RpcStatus.Ok))
        {
            headers.GrpcStatus = ok;
            return;
        }

        headers.GrpcStatus = ((int)status.Code).ToString(CultureInfo.InvariantCulture);
        if (status.Detail.Length > 0)
            headers.GrpcMessage = Escape(status.Detail);
        for (var i = 0; i < status.Trailers.Count; i++)
        {
            var (name, value) = status.Trailers[i];
            headers.Append(name, MetadataHeaders.ToHeader(name, value));
        }
    }
}
