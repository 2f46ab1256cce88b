using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking.Channels;

namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>The lab's HTTP calls: metrics, failpoints, bridges, Prometheus.</summary>
internal sealed class LabHttp(ChannelOptions? options = null) : IDisposable
{
    private readonly HttpClient http = new(
        new SocketsHttpHandler { SslOptions = options?.Tls() ?? new(), UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(30),
    };

    public Task<string> GetAsync(Uri address, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, address, null, cancellationToken);

    /// <exception cref="CommandException">There was no answer, or a bad one.</exception>
    public async Task<string> SendAsync(
        HttpMethod method, Uri address, string? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, address);
        request.Content = body is null ? null : new StringContent(body);
        try
        {
            using var answer = await http.SendAsync(request, cancellationToken);
            var text = await answer.Content.ReadAsStringAsync(cancellationToken);
            return answer.IsSuccessStatusCode
                ? text
                : throw new CommandException(
                    ExitCode.Failed, $"{method} {address}: {(int)answer.StatusCode} {text.Trim()}");
        }
        catch (Exception failure) when (failure is HttpRequestException or { InnerException: TimeoutException })
        {
            throw new CommandException(ExitCode.Unreachable, $"{method} {address}: {failure.Message}", failure);
        }
    }

    public void Dispose() => http.Dispose();
}
