using Divvy.Client.Etcd;

namespace Divvy.WebConsole.Metrics;

/// <summary>Fetches a member's <c>/metrics</c> from the address that it has for clients.</summary>
internal sealed class MemberScraper(MemberSource source) : IDisposable
{
    private const int MaxBytes = 4 << 20;

    private HttpClient? http;

    /// <summary>The page of each member, or why there is none. One call at a time.</summary>
    public async Task<(string? Text, string? Problem)[]> ReadAsync(IEnumerable<MemberInfo> members)
    {
        var client = http ??= Connect();
        var pages = await Task.WhenAll(members.Select(member => ReadAsync(client, member)));
        // Certificates may have been replaced.
        if (pages.Any(page => page.Text is null))
            Dispose();
        return pages;
    }

    public void Dispose() => Interlocked.Exchange(ref http, null)?.Dispose();

    /// <summary>A member that listens on all its addresses is asked at the one that its peers use.</summary>
    public static Uri? AddressOf(MemberInfo member)
    {
        if (First(member.ClientUrls) is not { } client)
            return null;
        var host = client.Host is "0.0.0.0" or "[::]" ? First(member.PeerUrls)?.Host : client.Host;
        return host is null ? null : new UriBuilder(client.Scheme, host, client.Port, "/metrics").Uri;
    }

    private HttpClient Connect()
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false };
        source.Tls?.Invoke(handler.SslOptions);
        return new(handler) { Timeout = TimeSpan.FromSeconds(2), MaxResponseContentBufferSize = MaxBytes };
    }

    private static Uri? First(IEnumerable<string> urls) => urls
        .Select(text => Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null)
        .Where(url => url is { Scheme: "http" or "https" }).MinBy(url => url!.IsLoopback);

    private async Task<(string? Text, string? Problem)> ReadAsync(HttpClient client, MemberInfo member)
    {
        if (source.Own is { } own && own.Id == member.Id)
            return (own.Render(), null);
        if (AddressOf(member) is not { } address)
            return (null, "it has no client address, like a node without Admin");
        try
        {
            var text = await client.GetStringAsync(address);
            // A loopback address of another machine leads to the member of this one.
            return text.Contains($"server_id=\"{member.Id:x}\"", StringComparison.Ordinal)
                ? (text, null)
                : (null, $"{address} does not reach it from here");
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return (null, $"{address}: {failure.GetBaseException().Message}");
        }
    }
}
