using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Divvy.Rpc.Tls;

namespace Divvy.Node.Discovery;

/// <summary>The pods that a label selector finds, ready or not: listed, then watched, and listed again when the watch
/// has ended for whatever reason.</summary>
/// <remarks>The Kubernetes client library would double the size of an application, and is not trim-safe.</remarks>
internal sealed class KubernetesDiscovery(string selector, ServiceAccount account) : INodeDiscovery, IAsyncDisposable
{
    /// <summary>A connection that died without a word looks like a quiet one.</summary>
    private static readonly TimeSpan watchFor = TimeSpan.FromMinutes(2);

    private readonly HttpClient client = ClientOf(account);
    private readonly ConcurrentDictionary<string, string> pods = [];
    private readonly CancellationTokenSource stopping = new();
    private Task watching = Task.CompletedTask;

    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        if (watching.IsCompleted)
        {
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(client.Timeout);
            using var response = await GetPodsAsync("", limit.Token);
            var list = JsonNode.Parse(await response.Content.ReadAsStringAsync(limit.Token))!;
            pods.Clear();
            foreach (var pod in list["items"]?.AsArray() ?? [])
                Note(pod!, isDeleted: false);
            watching = WatchAsync((string?)list["metadata"]?["resourceVersion"] ?? "");
        }

        return [.. pods.Values.Order(StringComparer.Ordinal)];
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        client.Dispose();
    }

    private static HttpClient ClientOf(ServiceAccount account)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = Certificates.PolicyOf(account.Authorities);
        return new HttpClient(handler) { BaseAddress = account.Server };
    }

    private async Task WatchAsync(string version)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        limit.CancelAfter(watchFor);
        using var response = await GetPodsAsync(
            $"&watch=true&resourceVersion={Uri.EscapeDataString(version)}", limit.Token);
        using var changes = new StreamReader(await response.Content.ReadAsStreamAsync(limit.Token));
        while (await changes.ReadLineAsync(limit.Token) is { } line)
        {
            var change = JsonNode.Parse(line)!;
            var type = (string?)change["type"];
            if (type is not ("ADDED" or "MODIFIED" or "DELETED"))
                return;
            Note(change["object"]!, isDeleted: type == "DELETED");
        }
    }

    private async Task<HttpResponseMessage> GetPodsAsync(string query, CancellationToken cancellationToken)
    {
        var path = $"api/v1/namespaces/{account.Namespace}/pods?labelSelector={Uri.EscapeDataString(selector)}{query}";
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        var token = await File.ReadAllTextAsync(account.TokenFile, cancellationToken);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
        var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
        {
            throw new HttpRequestException(
                $"Kubernetes responded with {(int)response.StatusCode}: "
                + await response.Content.ReadAsStringAsync(cancellationToken));
        }
    }

    private void Note(JsonNode pod, bool isDeleted)
    {
        var (name, status) = ((string)pod["metadata"]!["name"]!, pod["status"]);
        if (!isDeleted && (string?)status?["podIP"] is { Length: > 0 } address
            && (string?)status["phase"] is not ("Succeeded" or "Failed"))
            pods[name] = address;
        else
            pods.TryRemove(name, out _);
    }
}
