using System.Net;

namespace Divvy.Testing;

/// <summary>Injects faults into the HTTP requests that effects send. Thread-safe.</summary>
internal sealed class FaultHandler(FaultyCluster cluster) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (cluster.Attempt.Value is not { } attempt)
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        var fault = Begin(attempt, request);
        if (fault?.Kind == FaultKind.Unavailable)
            return Unavailable(request);
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        return End(attempt, fault, response);
    }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (cluster.Attempt.Value is not { } attempt)
            return base.Send(request, cancellationToken);
        var fault = Begin(attempt, request);
        if (fault?.Kind == FaultKind.Unavailable)
            return Unavailable(request);
        var response = base.Send(request, cancellationToken);
        return End(attempt, fault, response);
    }

    private static Fault? Begin(FaultyAttempt attempt, HttpRequestMessage request)
    {
        var text = $"is {request.Method} {request.RequestUri?.AbsolutePath}";
        var fault = attempt.Reach(Steps.OfHttp(attempt.Step), text);
        if (fault?.Kind is FaultKind.Error or FaultKind.Unavailable)
            attempt.Inject(fault);
        if (fault?.Kind == FaultKind.Error || attempt.HasCrashed)
            throw new HttpRequestException(HttpRequestError.ConnectionError, "The test has refused the connection.");
        return fault;
    }

    private static HttpResponseMessage End(FaultyAttempt attempt, Fault? fault, HttpResponseMessage response)
    {
        if (fault is null)
            return response;
        response.Dispose();
        attempt.Inject(fault);
        throw new HttpRequestException(HttpRequestError.ResponseEnded, "The test has lost the response.");
    }

    private static HttpResponseMessage Unavailable(HttpRequestMessage request) =>
        new(HttpStatusCode.ServiceUnavailable) { RequestMessage = request };
}
