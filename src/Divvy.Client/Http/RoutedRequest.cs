using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Divvy.Client.Peers;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Http;

/// <summary>One request over all its attempts: where it goes, and what it says there.</summary>
internal sealed class RoutedRequest : RetryState
{
    private readonly ShardRouter router;
    private readonly string? key;
    private readonly ShardId? shard;
    private readonly ShardUri uri;

    /// <summary>The key was set by <c>SetShardKey</c>, and the owner is to compare it with its endpoint's.</summary>
    private readonly bool saysKey;

    /// <summary>Its caller has not chosen a version of HTTP, and it needs none.</summary>
    private readonly bool takesAnyVersion;

    /// <summary>How the last attempt was sent; null: there was none.</summary>
    private (HttpMethod Method, Uri Uri)? sent;

    private RoutedRequest(ShardRouter router, HttpRequestMessage request, string? key, ShardId? shard, bool saysKey)
    {
        (this.router, Request, this.key, this.shard, this.saysKey) = (router, request, key, shard, saysKey);
        uri = new ShardUri(request.RequestUri!);
        var headers = request.Headers.NonValidated;
        takesAnyVersion = request.Version == HttpVersion.Version11
            && request.VersionPolicy != HttpVersionPolicy.RequestVersionExact
            && (headers.Count == 0 || !headers.Contains("Upgrade"));
    }

    public HttpRequestMessage Request { get; }

    /// <summary>Its body is there for another attempt.</summary>
    public bool IsResendable { get; set; } = true;

    /// <summary>The owner has run the request, and an inner handler has followed its redirect. The outcome is then that
    /// of another request.</summary>
    private bool WasRedirected => sent is var (method, target) && !ReferenceEquals(target, Request.RequestUri)
        && (method != Request.Method
            || target.GetLeftPart(UriPartial.Path) != Request.RequestUri?.GetLeftPart(UriPartial.Path));

    public bool MayRetry(AttemptOutcome outcome) =>
        outcome != AttemptOutcome.Completed && !WasRedirected
        && RetryPolicy.MayRetry(outcome, HttpAttempt.IsIdempotent(Request), IsResendable);

    /// <summary>Null: the request names neither key nor shard.</summary>
    public static RoutedRequest? Begin(ShardRouter router, HttpRequestMessage request)
    {
        if (request.Shard() is { } shard)
            return new RoutedRequest(router, request, null, shard, saysKey: false);
        if (request.ShardKey() is { } key)
            return new RoutedRequest(router, request, key, null, saysKey: true);
        return request.Headers.TryGetValues(ShardHeaders.Key, out var said) && said.FirstOrDefault() is { } first
            ? new RoutedRequest(router, request, first, null, saysKey: false)
            : null;
    }

    /// <exception cref="HttpRequestException">The request names a key, and no key leads anywhere here.</exception>
    public RouteEntry? Find(RoutingTable table) =>
        shard is { } named ? ShardScope.Find(table, router.Namespace, named)
        : table.IsListed ? throw NoKeys()
        : table.Find(key);

    /// <summary>Makes the request the next attempt.</summary>
    public void Direct(RouteEntry entry, InstanceLanes instance)
    {
        Attempts++;
        LastReason = "its owner did not respond";
        Request.RequestUri = uri.At(entry.Address!);
        sent = (Request.Method, Request.RequestUri);
        if (takesAnyVersion && entry.Owner is { Session.IsNone: false } owner && owner.Session == instance.Http2Session)
            (Request.Version, Request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        var headers = Request.Headers;
        // What an earlier attempt said, or the caller itself, is replaced.
        var replaces = headers.NonValidated.Count > 0;
        Say(headers, ShardHeaders.Namespace, router.Namespace, replaces);
        Say(headers, ShardHeaders.Cluster, router.Cluster, replaces);
        Say(headers, ShardHeaders.Shard, entry.Shard.Value, replaces);
        Say(headers, ShardHeaders.Generation, entry.Generation.Value.ToString(CultureInfo.InvariantCulture), replaces);
        Say(headers, ShardHeaders.Revision, entry.Revision.Value.ToString(CultureInfo.InvariantCulture), replaces);
        var credential = router.Credential;
        var origin = credential is { IsHost: true } ? Request.Origin() : null;
        Say(headers, ShardHeaders.Origin, origin, replaces);
        credential?.AddTo(Request, origin is null ? PeerPurpose.Route : PeerPurpose.Forward);
        if (saysKey)
        {
            var isPlain = key is [not ' ', ..] and [.., not ' '] && !key.AsSpan().ContainsAnyExceptInRange(' ', '~');
            Say(headers, ShardHeaders.Key, isPlain ? key : null, replaces);
            Say(headers, ShardHeaders.EscapedKey, isPlain ? null : Uri.EscapeDataString(key!), replaces);
        }
        if (ShardScope.Current is { } within)
            Say(headers, ShardHeaders.Within, within, replaces);
    }

    public void CountUnanswered() => router.CountUnanswered(shard, key);

    public ShardDeadlineException Late(string how, TimeSpan deadline)
    {
        var about = shard is { } named ? $"shard {named}"
            : router.Find(key) is { } entry ? $"key '{LogText.Escape(key!)}' (shard {entry.Shard})"
            : $"key '{LogText.Escape(key!)}' (no shard covers it in a table of {router.Table.Count} shards)";
        return new ShardDeadlineException(
            $"{Request.Method} for {about} of {router.Namespace} {how} within {deadline.TotalSeconds:0.###} s"
                + $" and {Attempts} attempts; {LastReason}",
            LastFailure);
    }

    private static void Say(HttpRequestHeaders headers, string name, string? value, bool replaces)
    {
        if (replaces)
            headers.Remove(name);
        if (value is not null)
            headers.TryAddWithoutValidation(name, value);
    }

    private HttpRequestException NoKeys() => new(
        $"{Request.Method} for key '{LogText.Escape(key!)}' of {router.Namespace}: the namespace lists its shards by"
            + $" name, so keys do not map to shards; use request.SetShard(...) or the header {ShardHeaders.Shard}");
}
