using System.Net;

namespace Divvy.Testing;

/// <summary>Retries a keyed request after a fault, as a careful client does. Any other request is sent once, to the
/// instance that never crashes, because a repeat of it could rightly have a second effect.</summary>
internal sealed class KeyedRequestHandler(FaultyCluster cluster) : RepeatingHandler(cluster)
{
    public const string KeyHeader = "Idempotency-Key";

    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(20);

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var isKeyed = request.Headers.Contains(KeyHeader) || request.Content?.Headers.Contains(KeyHeader) == true;
        if (!isKeyed || request.Method == HttpMethod.Get || request.Method == HttpMethod.Head)
            return Cluster.Front.Invoker.SendAsync(request, cancellationToken);
        return SendAsStepAsync(request, Steps.Request, cancellationToken);
    }

    protected override async Task<HttpResponseMessage> DeliverAsync(HttpRequestMessage request, Step step)
    {
        for (var failures = 0; ;)
        {
            if (await TrySendAsync(request).ConfigureAwait(false) is not { } response)
                continue;
            var status = response.StatusCode;
            if (status is not (HttpStatusCode.Conflict or >= HttpStatusCode.InternalServerError))
                return response;
            var body = await response.Content.ReadAsStringAsync().ConfigureAwait(false);
            var isRunning = HasTitle(body, "RequestInProgress");
            if ((status == HttpStatusCode.Conflict && !isRunning) || HasTitle(body, "ResponseLost"))
                return response;
            // Each fault can explain one failure.
            if (!isRunning && ++failures > Log.Injected.Count)
            {
                Log.AddProblem($"Every attempt of {step} gets the status {(int)status}.");
                return response;
            }

            response.Dispose();
            await Task.Delay(pause).ConfigureAwait(false);
        }
    }

    private static bool HasTitle(string body, string title) => body.Contains($"\"{title}\"", StringComparison.Ordinal);
}
