using Divvy.Node.Clustering;

namespace Divvy.Node.Network;

/// <summary>Sends greetings. Thread-safe.</summary>
internal sealed class GreetingClient : IDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        ActivityHeadersPropagator = null,
    })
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
            var url = NodeAddress.UrlOf(address) + GreetingEndpoint.Path;
            using var response = await http.PostAsync(url, content, cancellationToken);
            return NodeJson.ReadAnswer(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or System.Net.Sockets.SocketException)
        {
            return null;
        }
    }

    public void Dispose() => http.Dispose();
}
