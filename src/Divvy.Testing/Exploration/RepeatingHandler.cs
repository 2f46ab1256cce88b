namespace Divvy.Testing;

/// <summary>A sender that delivers its requests at least once. They go to the instance that can crash, and get lost
/// responses and repeats.</summary>
internal abstract class RepeatingHandler(FaultyCluster cluster) : HttpMessageHandler
{
    protected FaultyCluster Cluster => cluster;

    protected RunLog Log => cluster.Log;

    /// <summary>Sends one copy of a request, and retries it as this kind of sender does.</summary>
    protected abstract Task<HttpResponseMessage> DeliverAsync(HttpRequestMessage request, Step step);

    protected async Task<HttpResponseMessage> SendAsStepAsync(
        HttpRequestMessage request, Step kind, CancellationToken cancellationToken)
    {
        // The caller can change or dispose its request before a late copy is sent.
        var original = await CopyAsync(request).ConfigureAwait(false);
        var (step, fault) = Log.Reach(kind);
        Log.Add($"{step} is {request.Method} {request.RequestUri?.PathAndQuery}");
        cluster.Priority.BeginRequest();
        try
        {
            var response = await SendWithAsync(fault, () => DeliverAsync(original, step)).WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            response.RequestMessage = request;
            return response;
        }
        finally
        {
            cluster.Priority.EndRequest();
        }
    }

    /// <summary>Null: the instance has crashed.</summary>
    protected async Task<HttpResponseMessage?> TrySendAsync(HttpRequestMessage request)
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
}
