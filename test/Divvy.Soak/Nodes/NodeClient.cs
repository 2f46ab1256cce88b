using System.Net.Sockets;
using System.Text.Json;
using Divvy.Programs.Application;
using Divvy.Programs.Recording;

namespace Divvy.Soak.Nodes;

/// <summary>Sends HTTP requests directly to nodes, without retries. It has no timeout, because a request that was
/// abandoned could still take effect after the round has been judged.</summary>
internal static class NodeClient
{
    private static readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };

    public static async Task<Response> SendAsync(
        int port, HttpMethod method, string path, object? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{port}/{path}");
        request.Content = body is null ? null : JsonContent.Create(body);
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        try
        {
            using var response = await http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            return new Response((int)response.StatusCode, text) { IsUnstored = response.Headers.Contains(ResponseWatch.Header) };
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException)
        {
            return new Response(0, failure.Message);
        }
    }

    /// <summary>Calls a route of the namespace in the node's admin API.</summary>
    /// <exception cref="IOException">The request has failed.</exception>
    public static async Task<T> AdminAsync<T>(this NodePorts node, HttpMethod method, string route, object? body = null)
    {
        var response = await SendAsync(node.Admin, method, $"api/v1/namespaces/{ProgramHost.Namespace}/{route}", body);
        if (response.Status is < 200 or > 299)
            throw new IOException($"{method} {route} failed on {node.Name} with status {response.Status}: {response.Body}");
        return JsonSerializer.Deserialize<T>(response.Body, JsonSerializerOptions.Web)!;
    }

    public static Task PostAsync(this NodePorts node, string route, object body) =>
        node.AdminAsync<object>(HttpMethod.Post, route, body);
}
