namespace Divvy.Client.Calls.Connections;

/// <summary>The call options of the same names, which are all that connections need.</summary>
internal sealed record ConnectionConfig(
    TimeSpan ConnectTimeout,
    int MaxMessageBytes,
    Action<HttpRequestMessage>? PrepareConnection,
    HttpMessageHandler? HttpHandler);
