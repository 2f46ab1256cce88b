using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>The status, headers and callbacks of the response to a tunneled request, which behave as Kestrel's do. The
/// application uses it from one thread at a time; <see cref="Abort"/> is thread-safe.</summary>
internal sealed class OutgoingResponse : IHttpResponseFeature, IHttpResponseBodyFeature, IHttpRequestLifetimeFeature
{
    private readonly ServedTunnel connection;
    private readonly ResponseBodyWriter body;
    private Stack<(Func<object, Task> Callback, object State)>? whenStarting;
    private Stack<(Func<object, Task> Callback, object State)>? whenCompleted;
    private CancellationToken? replacedToken;
    private int status = StatusCodes.Status200OK;

    public OutgoingResponse(ServedTunnel connection, uint number, bool isHead)
    {
        this.connection = connection;
        Sender = new ResponseSender(connection, number);
        body = new ResponseBodyWriter(this, Sender, isHead);
    }

    public ResponseSender Sender { get; }

    public int StatusCode
    {
        get => status;
        set => status = HasStarted ? throw Started(nameof(StatusCode)) : value;
    }

    public string? ReasonPhrase { get; set; }

    public IHeaderDictionary Headers { get; set; } = new HeaderDictionary(capacity: 7);

    public bool HasStarted { get; private set; }

    public bool IsBufferingDisabled { get; private set; }

    public bool MayHaveBody => status is not (StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent
        or StatusCodes.Status304NotModified);

    public Stream Stream => field ??= body.AsStream(leaveOpen: true);

    public PipeWriter Writer => body;

    public CancellationToken RequestAborted { get => replacedToken ?? Sender.Aborted; set => replacedToken = value; }

    Stream IHttpResponseFeature.Body { get => Stream; set => throw new NotSupportedException("Set Response.Body."); }

    public void OnStarting(Func<object, Task> callback, object state)
    {
        if (HasStarted)
            throw Started(nameof(OnStarting));
        whenStarting ??= [];
        whenStarting.Push((callback, state));
    }

    public void OnCompleted(Func<object, Task> callback, object state)
    {
        whenCompleted ??= [];
        whenCompleted.Push((callback, state));
    }

    public (Func<object, Task> Callback, object State)? TakeCompletedCallback() =>
        whenCompleted?.TryPop(out var next) == true ? next : null;

    public void DisableBuffering() => IsBufferingDisabled = true;

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        while (whenStarting?.TryPop(out var next) == true)
            await next.Callback(next.State).ConfigureAwait(false);
        if (HasStarted)
            return;
        body.Begin(ResponseHead.Encode(this, connection.Server.Options));
        HasStarted = true;
        (Headers as HeaderDictionary)?.IsReadOnly = true;
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public Task CompleteAsync() => body.EndAsync();

    /// <summary>Responds with an error after the application has thrown, or aborts a response that has started.
    /// </summary>
    public Task FailAsync(Exception failure)
    {
        if (HasStarted)
        {
            Abort();
            return Task.CompletedTask;
        }
        status = failure switch
        {
            BadHttpRequestException bad => bad.StatusCode,
            _ when Sender.IsAborted => StatusCodes.Status499ClientClosedRequest,
            _ => StatusCodes.Status500InternalServerError,
        };
        Headers = new HeaderDictionary { ContentLength = 0 };
        ReasonPhrase = null;
        whenStarting = null;
        body.Discard();
        return CompleteAsync();
    }

    public void Abort() => Sender.Abort();

    private static InvalidOperationException Started(string what) =>
        new($"{what} cannot be set because the response has already started.");
}
