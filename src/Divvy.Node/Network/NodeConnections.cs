using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.Rpc.Tls;

namespace Divvy.Node.Network;

/// <summary>HTTP connections to the ports of other nodes, with this node's secret or certificates.</summary>
internal static class NodeConnections
{
    public static string UrlOf(string address, NodeSecurity security) =>
        $"{(security.Tls is null ? "http" : "https")}://{address}";

    public static HttpMessageHandler CreateHandler(NodeSecurity security) => security.Tls is { } tls
        ? new SchemeHandler(security, CredentialHandler.WithCertificates(tls, () => Connections(tls.Current)))
        : Connections(null);

    public static IRpcChannel CreateChannel(string address, NodeSecurity security) =>
        new HttpChannel(new Uri(UrlOf(address, security)), null, CreateHandler(security));

    private static SocketsHttpHandler Connections(TlsMaterial? tls) => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        // Greetings use other connections, and do not show that the one for calls is dead.
        KeepAlivePingDelay = TimeSpan.FromSeconds(1),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(2),
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        SslOptions =
        {
            RemoteCertificateValidationCallback = (_, shown, _, errors) =>
                FindFault(tls, shown, errors) is { } fault ? throw new InvalidCredentialException(fault) : true,
        },
    };

    private static string? FindFault(TlsMaterial? tls, X509Certificate? shown, SslPolicyErrors errors)
    {
        if (tls is { PinnedKeys: not null })
            return tls.IsPinned(shown) ? null : NodeSecurity.DifferentSecret;
        // Nodes have an authority of their own, and addresses that no certificate can know in advance.
        return errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch
            ? null
            : $"its certificate of {shown?.Issuer} has expired, or was not issued by this node's authority";
    }

    /// <summary>Chooses the scheme for each request, because a channel outlives a change of the secret file.</summary>
    private sealed class SchemeHandler(NodeSecurity security, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (security.SendsPlaintext)
                request.RequestUri = new UriBuilder(request.RequestUri!) { Scheme = Uri.UriSchemeHttp }.Uri;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
