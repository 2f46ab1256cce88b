using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Requests;

/// <summary>The caller of a request, as the first instance or the gateway saw it. In <see cref="ShardHeaders.Origin"/>
/// it is <c>SENDER SCHEME ADDRESS PORT HOST CERTIFICATE</c>, with empty words for what is absent.</summary>
/// <param name="Scheme">By which the caller came.</param>
/// <param name="Address">Null: the connection has none.</param>
/// <param name="Port">The caller's.</param>
/// <param name="Host">The header <c>Host</c>.</param>
/// <param name="Certificate">The caller's client certificate.</param>
internal readonly record struct CallerOrigin(
    string Scheme, IPAddress? Address, int Port, string Host, X509Certificate2? Certificate)
{
    private const string InstanceWord = "instance";
    private const string GatewayWord = "gateway";
    private const int Words = 6;

    /// <summary>A gateway has sent it, and not another instance of the same application.</summary>
    public bool IsFromGateway { get; init; }

    /// <summary>Without the certificate.</summary>
    public static CallerOrigin Of(HttpContext context) => new(
        context.Request.Scheme, context.Connection.RemoteIpAddress, context.Connection.RemotePort,
        context.Request.Headers.Host.ToString(), null);

    public static CallerOrigin AtGateway(HttpContext context) => Of(context) with
    {
        Certificate = context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate,
        IsFromGateway = true,
    };

    public static bool TryParse(ReadOnlySpan<char> text, out CallerOrigin origin)
    {
        origin = default;
        Span<Range> words = stackalloc Range[Words + 1];
        IPAddress? address = null;
        if (text.Split(words, ' ') != Words || text[words[0]] is not (InstanceWord or GatewayWord)
            || (!text[words[2]].IsEmpty && !IPAddress.TryParse(text[words[2]], out address))
            || !ushort.TryParse(text[words[3]], out var port) || !TryLoad(text[words[5]], out var certificate))
            return false;
        var scheme = text[words[1]] is "http" ? "http" : Uri.UnescapeDataString(text[words[1]]);
        origin = new CallerOrigin(scheme, address, port, Uri.UnescapeDataString(text[words[4]]), certificate)
        {
            IsFromGateway = text[words[0]] is GatewayWord,
        };
        return true;
    }

    /// <summary>Makes the request look as if this caller had connected. What the peer's own connection says, its
    /// certificate included, is hidden.</summary>
    public void ApplyTo(HttpContext context)
    {
        (context.Connection.RemoteIpAddress, context.Connection.RemotePort) = (Address, Port);
        context.Request.Scheme = Scheme;
        context.Request.Headers.Host = Host;
        // The server's own feature belongs to the connection, which other callers' requests share.
        if (Certificate is not null || context.Features.Get<ITlsConnectionFeature>() is not null)
            context.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature { ClientCertificate = Certificate });
        if (Certificate is not null)
            context.Response.RegisterForDispose(Certificate);
    }

    /// <summary>The value of the header. The last word ends with a dot, because HTTP trims spaces.</summary>
    public override string ToString() =>
        $"{(IsFromGateway ? GatewayWord : InstanceWord)} {Escape(Scheme)} {Address} {Port} {Escape(Host)}"
            + $" {(Certificate is null ? "" : Base64Url.EncodeToString(Certificate.RawDataMemory.Span))}.";

    private static string Escape(string text) =>
        text.AsSpan().ContainsAnyExceptInRange('&', '~') ? Uri.EscapeDataString(text) : text;

    private static bool TryLoad(ReadOnlySpan<char> word, out X509Certificate2? certificate)
    {
        certificate = null;
        if (word is not [.. var encoded, '.'])
            return false;
        try
        {
            if (!encoded.IsEmpty)
                certificate = X509CertificateLoader.LoadCertificate(Base64Url.DecodeFromChars(encoded));
            return true;
        }
        catch (Exception failure) when (failure is FormatException or CryptographicException)
        {
            return false;
        }
    }
}
