using System.Net;

namespace Divvy.Testing;

/// <summary>Injects the faults of keyed requests, and retries those after a fault as a careful client does.</summary>
internal sealed class FaultyClientHandler(FaultyCluster cluster) : HttpMessageHandler
{
    public const string KeyHeader = "Idempotency-Key";

    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(20);

    private RunLog Log => cluster.Log;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var isKeyed = request.Headers.Contains(KeyHeader) || request.Content?.Headers.Contains(KeyHeader) == true;
        if (!isKeyed || request.Method == HttpMethod.Get || request.Method == HttpMethod.Head)
            return await cluster.Front.Invoker.SendAsync(request, cancellationToken).ConfigureAwait(false);

        // The caller can change or dispose its request before a late copy is sent.
        var original = await CopyAsync(request).ConfigureAwait(false);
        var (step, fault) = Log.Reach(Steps.Request);
        Log.Add($"{step} is {request.Method} {request.RequestUri?.PathAndQuery}");
        cluster.Priority.BeginRequest();
        try
        {
            var response = await SendWithAsync(fault, () => RetryAsync(original, step)).WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            response.RequestMessage = request;
            return response;
        }
        finally
        {
            cluster.Priority.EndRequest();
        }
    }

    private static async Task<HttpRequestMessage> CopyAsync(HttpRequestMessage request)
    {
        var copy = new HttpRequestMessage(request.Method, request.RequestUri)
        {
            Version = request.Version,
            VersionPolicy = request.VersionPolicy,
        };
        foreach (var (name, values) in request.Headers.NonValidated)
            copy.Headers.TryAddWithoutValidation(name, values);
        if (request.Content is not { } content)
            return copy;
        copy.Content = new ByteArrayContent(await content.ReadAsByteArrayAsync().ConfigureAwait(false));
        foreach (var (name, values) in content.Headers.NonValidated)
            copy.Content.Headers.TryAddWithoutValidation(name, values);
        return copy;
    }

    private static bool HasTitle(string body, string title) => body.Contains($"\"{title}\"", StringComparison.Ordinal);

    private async Task<HttpResponseMessage> SendWithAsync(Fault? fault, Func<Task<HttpResponseMessage>> send)
    {
        if (fault?.Kind == FaultKind.LostResponse)
        {
            using var lost = await send().ConfigureAwait(false);
            Log.NoteInjected(fault);
        }

        var copy = fault?.Kind == FaultKind.Repeat ? SendCopyAsync() : Task.CompletedTask;
        var response = await send().ConfigureAwait(false);
        await copy.ConfigureAwait(false);
        if (fault?.Kind == FaultKind.LateRepeat)
            cluster.LateRequests.Enqueue(SendCopyAsync);
        return response;

        async Task SendCopyAsync()
        {
            Log.NoteInjected(fault!);
            using var ignored = await send().ConfigureAwait(false);
        }
    }

    private async Task<HttpResponseMessage> RetryAsync(HttpRequestMessage request, Step step)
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

    /// <summary>Null: the instance has crashed.</summary>
    private async Task<HttpResponseMessage?> TrySendAsync(HttpRequestMessage request)
    {
        using var copy = await CopyAsync(request).ConfigureAwait(false);
        var instance = cluster.Worker;
        try
        {
            var response = await instance.Invoker.SendAsync(copy, default).ConfigureAwait(false);
            await response.Content.LoadIntoBufferAsync().ConfigureAwait(false);
            return response;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException && instance.IsDown)
        {
            return null;
        }
    }
}
