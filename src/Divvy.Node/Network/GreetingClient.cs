using System.Net;
using System.Security.Authentication;
using Divvy.Node.Clustering;

namespace Divvy.Node.Network;

/// <summary>Sends greetings. Thread-safe.</summary>
internal sealed class GreetingClient(NodeSecurity security) : IDisposable
{
    private readonly HttpClient http = new(NodeConnections.CreateHandler(security))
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
            var url = NodeConnections.UrlOf(address, security) + GreetingEndpoint.Path;
            using var response = await http.PostAsync(url, content, cancellationToken);
            if (response.StatusCode == HttpStatusCode.UpgradeRequired)
            {
                var lack = security.Tls is null ? "has neither" : "lists 'none' first";
                security.ReportOutbound(address, $"it requires a secret or certificates, and this node {lack}");
            }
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
}
