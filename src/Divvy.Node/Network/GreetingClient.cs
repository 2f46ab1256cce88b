using System.Net.Security;
using System.Security.Authentication;
using Divvy.Node.Clustering;
using Divvy.Rpc.Client;
using Divvy.Server;

namespace Divvy.Node.Network;

/// <summary>Sends greetings. Thread-safe.</summary>
internal sealed class GreetingClient(ServerTlsOptions? tls = null) : IDisposable
{
    private readonly HttpClient http = new(new CredentialHandler(
        new() { CertificatePath = tls?.CertificatePath, KeyPath = tls?.KeyPath, AuthorityPath = tls?.AuthorityPath },
        Connections))
    {
        MaxResponseContentBufferSize = NodeJson.MaxBytes,
    };

    private string? lastCause;

    /// <summary>Hears of an address and why TLS with it failed, when the cause is a new one.</summary>
    public Action<string, string>? Distrusted { get; init; }

    /// <summary>Null: no node answers there.</summary>
    public async Task<NodeAnswer?> GreetAsync(string address, NodeCard own, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(NodeJson.Write(own));
        content.Headers.ContentType = new(GreetingEndpoint.ContentType);
        try
        {
            var url = $"{(tls is null ? "http" : "https")}://{address}{GreetingEndpoint.Path}";
            using var response = await http.PostAsync(url, content, cancellationToken);
            return NodeJson.ReadAnswer(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or System.Net.Sockets.SocketException)
        {
            if (failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                && failure.GetBaseException() is AuthenticationException { Message: var cause }
                && Interlocked.Exchange(ref lastCause, cause) != cause)
                Distrusted?.Invoke(address, cause);
            return null;
        }
    }

    public void Dispose() => http.Dispose();

    private static SocketsHttpHandler Connections() => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        ActivityHeadersPropagator = null,
        SslOptions =
        {
            // Nodes have an authority of their own, and addresses that no certificate can know in advance.
            RemoteCertificateValidationCallback = static (_, shown, _, errors) =>
                errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch
                    ? true
                    : throw new AuthenticationException(
                        $"its certificate of {shown?.Issuer} has expired, or is not of this node's authority"),
        },
    };
}
