using System.Globalization;
using System.Net;
using Divvy.Client.Routing;
using Divvy.Core.Routing;

namespace Divvy.Client.Http;

/// <summary>Translates HTTP requests and their results into the terms of <see cref="RetryPolicy"/>.</summary>
internal static class HttpAttempt
{
    public static bool IsIdempotent(HttpRequestMessage request) =>
        request.IsMarkedIdempotent() || IsIdempotent(request.Method);

    public static bool IsIdempotent(HttpMethod method) =>
        method == HttpMethod.Get || method == HttpMethod.Head || method == HttpMethod.Put
        || method == HttpMethod.Delete || method == HttpMethod.Options || method == HttpMethod.Trace;

    /// <summary>If a connection ends before the response, <see cref="SocketsHttpHandler"/> silently sends a request
    /// without content again, whatever its method. A failure to connect would then look like one of the first attempt.
    /// </summary>
    public static void PreventSilentRetry(HttpRequestMessage request)
    {
        if (!IsIdempotent(request) && request.Method != HttpMethod.Connect)
            request.Content ??= new ByteArrayContent([]);
    }

    /// <summary>421 says that the request was not for this instance (RFC 9110, 15.5.20), unless an endpoint has run
    /// and returned it. A 503 counts only if a shard host says whether anything was executed.</summary>
    public static AttemptOutcome OutcomeOf(HttpResponseMessage response) => response.StatusCode switch
    {
        HttpStatusCode.MisdirectedRequest when !IsOfEndpoint(response) => AttemptOutcome.Misdirected,
        HttpStatusCode.ServiceUnavailable when response.Headers.TryGetValues(ShardHeaders.NotExecuted, out var said) =>
            said.FirstOrDefault() == "1" ? AttemptOutcome.NotExecuted : AttemptOutcome.Interrupted,
        _ => AttemptOutcome.Completed,
    };

    /// <summary>A response with any other status completes the request, whatever its headers are.</summary>
    public static bool MayBeRejection(HttpStatusCode status) =>
        status is HttpStatusCode.MisdirectedRequest or HttpStatusCode.ServiceUnavailable;

    /// <summary><see cref="SocketsHttpHandler"/> also retries a request that expects the status 100, so a failure to
    /// connect does not show that such a request was not sent.</summary>
    public static AttemptOutcome OutcomeOf(HttpRequestMessage request, HttpRequestException failure) =>
        WasNotSent(failure) && (request.Headers.ExpectContinue != true || IsIdempotent(request))
            ? AttemptOutcome.NotSent
            : AttemptOutcome.Broken;

    /// <summary>Whether the request never left: there was no connection.</summary>
    public static bool WasNotSent(HttpRequestException failure) =>
        failure.HttpRequestError is HttpRequestError.ConnectionError
            or HttpRequestError.NameResolutionError
            or HttpRequestError.SecureConnectionError
            or HttpRequestError.ProxyTunnelError;

    /// <summary>The route that a rejection names, or null if it says no more than the known route.</summary>
    public static RouteEntry? NewerRoute(HttpResponseMessage response, RouteEntry known) =>
        Text(response, ShardHeaders.Shard) != known.Shard.Value
            ? null
            : RetryPolicy.NewerRoute(
                known, RevisionOf(response), Number(response, ShardHeaders.Generation) ?? known.Generation.Value,
                Text(response, ShardHeaders.Owner), Text(response, ShardHeaders.OwnerAddress));

    /// <summary>The newest revision of the shard's record that the instance knows; 0: none.</summary>
    public static long RevisionOf(HttpResponseMessage response) => Number(response, ShardHeaders.Revision) ?? 0;

    /// <summary>An endpoint's 421 names a generation and no revision. A host's names both or neither.</summary>
    private static bool IsOfEndpoint(HttpResponseMessage response) =>
        response.Headers.NonValidated.Contains(ShardHeaders.Generation)
        && !response.Headers.NonValidated.Contains(ShardHeaders.Revision);

    private static string? Text(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) && values.FirstOrDefault() is { Length: > 0 } text
            ? text
            : null;

    private static long? Number(HttpResponseMessage response, string name) =>
        long.TryParse(Text(response, name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
