using System.IO.Pipelines;
using Divvy.Client.Hosting;
using Divvy.Client.Requests;
using Divvy.Rpc;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.AspNetCore.Streaming;

/// <summary>Ends one request when its shard leaves (R29). It stands in for the request's lifetime, so that the handler
/// sees <see cref="HttpContext.RequestAborted"/> cancelled while a response can still be sent. Thread-safe.</summary>
/// <remarks>Once the shard is leaving or lost, the request is looked at every <see cref="Step"/>. A stream is closed at
/// the first look, a WebSocket's token is cancelled at the third, and at the sixth the stream is cut off and the shard
/// goes without it. Any other request is cancelled when the shard is lost or the grace period is over.</remarks>
internal sealed class DepartureWatch : IHttpRequestLifetimeFeature
{
    private const int CancelAtLook = 3;
    private const int EvictAtLook = 6;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly Lock gate = new();
    private readonly ShardAdmission admission;
    private readonly TimeProvider time;
    private readonly StreamControl control;
    private readonly WebSocketObserver? socket;
    private readonly PipeReader? messages;
    private readonly IWatchedBody? body;
    private CancellationTokenSource? aborted;
    private CancellationToken? replaced;
    private CancellationTokenRegistration whenLeaving;
    private CancellationTokenRegistration whenLost;
    private ITimer? timer;
    private int looks;
    private bool isCancelled;
    private bool isOver;

    /// <summary>Before the handler runs.</summary>
    public DepartureWatch(HttpContext context, ShardAdmission admission, TimeProvider time)
    {
        (this.admission, this.time, control) = (admission, time, new StreamControl(context));
        socket = WebSocketObserver.Install(context, control);
        messages = GrpcCall.Is(context.Request) ? context.Request.BodyReader : null;
        body = messages is null ? null : context.Response.BodyWriter as IWatchedBody;
        context.Features.Set<IHttpRequestLifetimeFeature>(this);
    }

    /// <summary>Whether Divvy has ended the request. What the handler throws then is no failure.</summary>
    public bool HasIntervened => Volatile.Read(ref isCancelled) || Volatile.Read(ref looks) > 0;

    public CancellationToken RequestAborted
    {
        get
        {
            lock (gate)
            {
                if (replaced is not null || isOver)
                    return replaced ?? CallerLeft;
                aborted ??= CancellationTokenSource.CreateLinkedTokenSource(CallerLeft);
                return isCancelled ? new CancellationToken(canceled: true) : aborted.Token;
            }
        }
        set => replaced = value;
    }

    private CancellationToken CallerLeft => control.Lifetime?.RequestAborted ?? default;

    public void Abort() => control.Abort();

    /// <summary>The handler has begun to wait.</summary>
    public void Start()
    {
        if (!admission.IsReplica)
            whenLeaving = admission.Leaving.UnsafeRegister(static state => ((DepartureWatch)state!).Arm(), this);
        whenLost = admission.OwnershipEnded.UnsafeRegister(static state => ((DepartureWatch)state!).OnLost(), this);
    }

    /// <summary>The handler has ended.</summary>
    public void Stop(HttpContext context)
    {
        lock (gate)
        {
            isOver = true;
            timer?.Dispose();
        }
        whenLeaving.Unregister();
        whenLost.Unregister();
        // Work that has outlived the handler still hears that the caller has left, if the server says so.
        context.Features.Set(control.Lifetime);
        if (aborted is not null && !isCancelled)
            context.Response.RegisterForDispose(aborted);
        if (looks > 0 && control.Kind == StreamKind.Grpc)
            GrpcCall.SetStatus(context, RpcStatusCode.Unavailable, $"Shard {admission.Shard} is moving; retry.");
    }

    private void Arm()
    {
        lock (gate)
        {
            if (!isOver)
                timer ??= time.CreateTimer(static state => ((DepartureWatch)state!).Look(), this, Step, Step);
        }
    }

    private void OnLost()
    {
        Arm();
        lock (gate)
        {
            if (!isOver && control.Kind != StreamKind.Upgrade)
                Cancel();
        }
    }

    private void Look()
    {
        lock (gate)
        {
            var kind = isOver ? StreamKind.None : control.Kind;
            if (kind == StreamKind.None)
                return;
            if (++looks == 1 && socket is not null)
                _ = socket.CloseAsync();
            if (looks == CancelAtLook || kind != StreamKind.Upgrade)
                Cancel();
            if (looks != EvictAtLook)
                return;
            if (body?.HasSentBytes == true)
                control.AbortAfterMessage();
            else
                control.Abort();
        }
        admission.Evict();
    }

    private void Cancel()
    {
        if (isCancelled)
            return;
        isCancelled = true;
        // Elsewhere: the callbacks are the application's.
        _ = aborted?.CancelSafelyAsync();
        CancelRead();
    }

    /// <summary>A gRPC service may wait for its client's next message without a token.</summary>
    private void CancelRead()
    {
        try
        {
            messages?.CancelPendingRead();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Kestrel throws whatever has ended the stream, so no read waits. On a timer this would end the process.
        }
    }
}
