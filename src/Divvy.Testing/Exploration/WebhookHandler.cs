using System.Net;

namespace Divvy.Testing;

/// <summary>Sends each request as a provider sends a webhook, which needs no idempotency key: again at once if the
/// connection breaks, and again later after any status but 2xx.</summary>
internal sealed class WebhookHandler(FaultyCluster cluster) : RepeatingHandler(cluster)
{
    /// <summary>Tells <see cref="HandlerTracer"/> that a request is a webhook.</summary>
    public const string MarkHeader = "X-Explored-Webhook";

    /// <summary>How many responses reject a webhook before its sender gives up.</summary>
    private const int MaxRejections = 5;

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Headers.TryAddWithoutValidation(MarkHeader, "true");
        return SendAsStepAsync(request, Steps.Webhook, cancellationToken);
    }

    protected override Task<HttpResponseMessage> DeliverAsync(HttpRequestMessage request, Step step) =>
        DeliverAsync(request, step, number: 1);

    private async Task<HttpResponseMessage> DeliverAsync(HttpRequestMessage request, Step step, int number)
    {
        var response = await SendUntilRespondedAsync(request).ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return response;
        if (number < MaxRejections)
            Cluster.LateRequests.Enqueue(DeliverAgainAsync);
        else if (response.StatusCode >= HttpStatusCode.InternalServerError)
            Log.AddProblem($"Every attempt of {step} gets the status {(int)response.StatusCode}.");
        return response;

        async Task DeliverAgainAsync()
        {
            Log.Add($"{step} is sent again");
            using var ignored = await DeliverAsync(request, step, number + 1).ConfigureAwait(false);
        }
    }

    private async Task<HttpResponseMessage> SendUntilRespondedAsync(HttpRequestMessage request)
    {
        while (true)
        {
            var sending = TrySendAsync(request);
            Cluster.LatestWebhook = sending;
            if (await sending.ConfigureAwait(false) is { } response)
                return response;
        }
    }
}
