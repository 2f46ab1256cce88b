using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Divvy.Node.Clustering;
using Divvy.Rpc.Client;
using Divvy.Rpc.Tls;

namespace Divvy.Node.Network;

/// <summary>Sends greetings. Thread-safe.</summary>
internal sealed class GreetingClient(NodeSecurity security) : IDisposable
{
    private readonly HttpClient http = new(security.Tls is { } tls
        ? CredentialHandler.WithCertificates(tls, () => Connections(tls.Current))
        : Connections(null))
    {
        MaxResponseContentBufferSize = NodeJson.MaxBytes,
    };

    /// <summary>Null: no node answers there.</summary>
    public async Task<NodeAnswer?> GreetAsync(string address, NodeCard own, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(NodeJson.Write(own));
        content.Headers.ContentType = new(GreetingEndpoint.ContentType);
        try
        {
            var url = $"{(security.Tls is null ? "http" : "https")}://{address}{GreetingEndpoint.Path}";
            using var response = await http.PostAsync(url, content, cancellationToken);
            if (response.StatusCode == HttpStatusCode.UpgradeRequired)
                security.ReportOutbound(address, "it requires a secret or certificates, and this node has neither");
            return NodeJson.ReadAnswer(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or System.Net.Sockets.SocketException)
        {
            if (failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError })
                security.ReportOutbound(address, CauseOf(failure.GetBaseException()));
            return null;
        }
    }

    public void Dispose() => http.Dispose();

    private static string CauseOf(Exception failure) => failure is InvalidCredentialException
        ? failure.Message
        : $"it may have neither the secret nor certificates, or this is not its node port ({failure.Message})";

    private static SocketsHttpHandler Connections(TlsMaterial? tls) => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        ActivityHeadersPropagator = null,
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
}
