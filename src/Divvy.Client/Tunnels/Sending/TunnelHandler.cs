using System.Collections.Concurrent;
using System.Net;
using Divvy.Client.Peers;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>Sends a request through a tunnel if it fits one and one is open, and otherwise over HTTP. No request waits
/// for a tunnel to open. Thread-safe.</summary>
/// <param name="http">Sends over HTTP.</param>
/// <param name="space">The namespace.</param>
/// <param name="credential">The sender's current credential.</param>
/// <param name="time">The clock.</param>
/// <param name="ended">The sender has stopped.</param>
internal sealed class TunnelHandler(
    HttpMessageInvoker http, string space, Func<PeerCredential> credential, TimeProvider time, CancellationToken ended)
    : HttpMessageHandler
{
    private static readonly TimeSpan openWithin = TimeSpan.FromSeconds(5);

    /// <summary>An earlier version, another server than Kestrel, or a proxy between the instances has no tunnels.
    /// </summary>
    private static readonly TimeSpan askAgainAfter = TimeSpan.FromSeconds(30);

    /// <summary>By host and port. Null: it is being opened, or was rejected.</summary>
    private readonly ConcurrentDictionary<string, Tunnel?> tunnels = new(StringComparer.Ordinal);

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!Fits(request) || Find(request.RequestUri!.Authority) is not { } tunnel)
            return http.SendAsync(request, cancellationToken);
        TraceParentHandler.Stamp(request);
        return request.Content is { Headers.ContentLength: > 0 }
            ? SendWithBodyAsync(tunnel, request, cancellationToken)
            : tunnel.TrySend(request, default, cancellationToken) ?? http.SendAsync(request, cancellationToken);
    }

    /// <summary>With TLS, HTTP/2 already shares one connection, and has trailers.</summary>
    private static bool Fits(HttpRequestMessage request) =>
        request.VersionPolicy != HttpVersionPolicy.RequestVersionExact
        && request.RequestUri!.Scheme == Uri.UriSchemeHttp
        && request.Content is null or { Headers.ContentLength: <= TunnelProtocol.MaxBodyBytes }
        && request.Headers.NonValidated is var headers && !headers.Contains("Upgrade") && !headers.Contains("Expect")
        && TunnelProtocol.IsPlain(request.RequestUri.PathAndQuery);

    private async Task<HttpResponseMessage> SendWithBodyAsync(
        Tunnel tunnel, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var content = request.Content!;
        var buffer = new MemoryStream((int)content.Headers.ContentLength!);
        await content.CopyToAsync(buffer, cancellationToken).ConfigureAwait(false);
        var body = buffer.GetBuffer().AsMemory(0, (int)buffer.Length);
        if (body.Length == content.Headers.ContentLength
            && tunnel.TrySend(request, body.Span, cancellationToken) is { } sent)
            return await sent.ConfigureAwait(false);
        // The original can be read only once.
        request.Content = new ReadOnlyMemoryContent(body);
        foreach (var (name, values) in content.Headers.NonValidated)
            request.Content.Headers.TryAddWithoutValidation(name, values);
        return await http.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private Tunnel? Find(string authority)
    {
        if (tunnels.TryGetValue(authority, out var tunnel))
            return tunnel?.IsUsable() == true ? tunnel : null;
        if (!ended.IsCancellationRequested && tunnels.TryAdd(authority, null))
        {
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(() => RunAsync(authority));
        }
        return null;
    }

    private async Task RunAsync(string authority)
    {
        try
        {
            using var response = await AskAsync(authority).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            {
                await Task.Delay(askAgainAfter, time, ended).ConfigureAwait(false);
                return;
            }
            var tunnel = new Tunnel(await response.Content.ReadAsStreamAsync(ended).ConfigureAwait(false), time);
            using var leaving = ended.Register(tunnel.Retire);
            tunnels[authority] = tunnel;
            await tunnel.RunAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException
            or ObjectDisposedException)
        {
            // The requests themselves meet the same failure, and report it.
        }
        finally
        {
            tunnels.TryRemove(authority, out _);
        }
    }

    private async Task<HttpResponseMessage> AskAsync(string authority)
    {
        using var late = new CancellationTokenSource(openWithin, time);
        using var request = new HttpRequestMessage(
            HttpMethod.Get, $"http://{authority}{TunnelProtocol.Prefix}/{Uri.EscapeDataString(space)}");
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new(TunnelProtocol.Name));
        credential().AddTo(request, PeerPurpose.Connect);
        return await http.SendAsync(request, late.Token).ConfigureAwait(false);
    }
}
