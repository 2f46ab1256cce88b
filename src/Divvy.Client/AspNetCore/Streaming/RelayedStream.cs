using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Client.AspNetCore.Streaming;

/// <summary>Cuts off a response that only passes through this process, when nothing else would end it. Thread-safe.
/// </summary>
/// <remarks>
/// <para>When the process stops, it cuts off streams, because the server would wait for them until its shutdown
/// timeout. Ordinary requests finish. When the shard is taken from its owner, it cuts off gRPC calls and started
/// responses, because a frozen or vanished owner closes no connection.</para>
/// <para>It also replaces the reset of a gRPC call with the status UNAVAILABLE. YARP's codes would make the client
/// report CANCELLED or INTERNAL when the owner's stream breaks, and clients call again only after UNAVAILABLE.</para>
/// </remarks>
internal sealed class RelayedStream : IHttpResetFeature, IDisposable
{
    /// <summary>A request turns out to be a stream only with its response.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    /// <summary>A gateway cannot tell a gRPC stream from a unary call, so it gives both the time that a move does.
    /// </summary>
    private static readonly TimeSpan CallGrace = TimeSpan.FromSeconds(8);

    private readonly Lock gate = new();
    private readonly HttpContext context;
    private readonly StreamControl control;
    private readonly TimeProvider time;
    private readonly CancellationTokenSource? forwarding;
    private readonly CancellationTokenRegistration whenEnded;
    private CancellationTokenRegistration whenTakenOver;
    private UsedRoute used;
    private ITimer? timer;
    private long stoppingSince;
    private bool isOver;

    /// <param name="context">The request.</param>
    /// <param name="time">The clock.</param>
    /// <param name="forwarding">Ends the forwarding of a gRPC call, so that it can get a status.</param>
    /// <param name="stopping">Is cancelled when the process stops.</param>
    public RelayedStream(
        HttpContext context, TimeProvider time, CancellationTokenSource? forwarding, CancellationToken stopping)
    {
        (this.context, control, this.time) = (context, new StreamControl(context), time);
        if (control.Reset is not null)
        {
            context.Features.Set<IHttpResetFeature>(this);
            this.forwarding = forwarding;
        }
        whenEnded = stopping.UnsafeRegister(static state => ((RelayedStream)state!).Arm(), this);
    }

    /// <summary>Until the request's application stops.</summary>
    public static RelayedStream Of(HttpContext context, CancellationTokenSource? forwarding = null) => new(
        context, TimeProvider.System, forwarding,
        context.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default);

    /// <summary>Watches the owner of the present attempt, instead of that of an earlier one.</summary>
    public void Follow(UsedRoute route)
    {
        var takeover = route.NextTakeover;
        lock (gate)
        {
            used = route;
            Register(takeover);
        }
    }

    /// <summary>YARP calls this before it returns from a response that has broken off.</summary>
    public void Reset(int errorCode)
    {
        if (!GrpcCall.TryInterrupt(context, "The owner's response was interrupted, and the call may have run."))
            control.Abort();
    }

    public void Dispose()
    {
        if (control.Reset is { } own)
            context.Features.Set(own);
        whenEnded.Unregister();
        lock (gate)
        {
            isOver = true;
            whenTakenOver.Unregister();
            timer?.Dispose();
        }
    }

    private void Register(CancellationToken takeover)
    {
        whenTakenOver.Unregister();
        whenTakenOver = takeover.UnsafeRegister(static state => ((RelayedStream)state!).OnTakeover(), this);
    }

    private void OnTakeover()
    {
        lock (gate)
        {
            if (isOver)
                return;
            // The token comes first, so that no takeover falls between the two.
            var next = used.NextTakeover;
            if (!used.HasAnotherOwner)
                Register(next);
            else if (control.HasStarted || forwarding is not null)
                Cut();
        }
    }

    private void Arm()
    {
        lock (gate)
        {
            stoppingSince = time.GetTimestamp();
            if (!isOver)
                timer = time.CreateTimer(static state => ((RelayedStream)state!).Look(), this, TimeSpan.Zero, Step);
        }
    }

    private void Look()
    {
        lock (gate)
        {
            var mayBeStream = forwarding is not null && !control.IsKnownMethod
                && time.GetElapsedTime(stoppingSince) >= CallGrace;
            if (!isOver && (control.Kind != StreamKind.None || mayBeStream))
                Cut();
        }
    }

    private void Cut()
    {
        if (forwarding is null)
            control.Abort();
        else
            _ = forwarding.CancelSafelyAsync();
    }
}
