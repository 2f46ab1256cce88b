using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using Divvy.Client.AspNetCore.CacheLeases;
using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.AspNetCore.Streaming;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Overload;
using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Rpc.Listening;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>The door of an instance for requests that come from routers: runs them, lets them wait, hands them off, or
/// says where they belong. Thread-safe.</summary>
/// <remarks>
/// A request that runs keeps its shard here until its answer has left (R13): the stay ends when the server has
/// completed the response, not when the endpoint returned. Its answer passes through <see cref="GatedResponseBody"/>,
/// which holds it back when the shard was lost meanwhile (R19). Nothing here reads the body of a request, so that it
/// can be sent on.
/// </remarks>
/// <param name="host">The host.</param>
/// <param name="router">What a 421 may know besides; null: nothing.</param>
internal sealed class AdmissionMiddleware(ShardHost host, ShardRouter? router = null)
{
    private readonly CacheLeaseMiddleware copies = new(host);
    private readonly WorkQueue work = new(host.Time);

    /// <summary>The last request kept its thread busy.</summary>
    private volatile bool isHeavy;

    public RequestForwarder Forwarder { get; } = new(host);

    public Task HandleAsync(
        HttpContext context, ShardRequestHeaders headers, ShardId shard, string? key, RequestDelegate next) =>
        headers.IsRouted && (isHeavy || context.RequestAborted.IsCancellationRequested)
            ? HandleInTurnAsync(context, headers, shard, key, next)
            : HandleNowAsync(context, headers, shard, key, next);

    private Task HandleNowAsync(
        HttpContext context, ShardRequestHeaders headers, ShardId shard, string? key, RequestDelegate next)
    {
        if (host.TryEnter(shard) is not { } admission)
            return HandleClosedAsync(context, headers, shard, key, next);
        var since = host.Time.GetTimestamp();
        var serving = ServeAsync(context, headers, admission, key, next);
        isHeavy = host.Time.GetElapsedTime(since) > WorkQueue.Heavy;
        return serving;
    }

    /// <summary>In the thread pool's own queue it would stand before the news that its caller has gone.</summary>
    private async Task HandleInTurnAsync(
        HttpContext context, ShardRequestHeaders headers, ShardId shard, string? key, RequestDelegate next)
    {
        var queued = new QueuedRequest(
            host.Time.NowMs() + (long)host.Options.MaxQueueTime.TotalMilliseconds, context.RequestAborted);
        work.Add(queued);
        if (await queued.Task.ConfigureAwait(false))
        {
            await HandleNowAsync(context, headers, shard, key, next).ConfigureAwait(false);
            return;
        }
        ClientMetrics.Refused(host.Namespace, "late");
        if (queued.IsCancelled)
        {
            context.Abort();
            return;
        }
        await ShardProblems.UnavailableAsync(
            context, host, $"Instance {host.InstanceId} is overloaded: no thread was free within MaxQueueTime.",
            wasExecuted: false).ConfigureAwait(false);
    }

    private async Task HandleClosedAsync(
        HttpContext context, ShardRequestHeaders headers, ShardId shard, string? key, RequestDelegate next)
    {
        if (!host.IsOpen(shard) && context.Request.Headers.ContainsKey(ShardHeaders.Replica))
        {
            await HandleAsReplicaAsync(context, headers, shard, key, next).ConfigureAwait(false);
            return;
        }
        var request = new ShardRequest(shard, headers.Generation, headers.Revision, headers.Forwarded)
            .SentFrom(headers.Within, host, key ?? headers.Key);
        ShardAdmission admission;
        try
        {
            admission = await host.EnterAsync(request, context.RequestAborted).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The caller went away while waiting.
            return;
        }
        switch (admission.Kind)
        {
            case AdmitKind.Serve:
                await ServeAsync(context, headers, admission, key, next).ConfigureAwait(false);
                break;
            case AdmitKind.Forward:
                await HandOffAsync(context, headers, admission, key, next).ConfigureAwait(false);
                break;
            case AdmitKind.Misdirected:
                await ShardProblems.MisdirectedAsync(context, host, admission, router?.Find(shard))
                    .ConfigureAwait(false);
                break;
            default:
                await ShardProblems.UnavailableAsync(
                    context, host, ShardProblems.Describe(admission, host), wasExecuted: false).ConfigureAwait(false);
                break;
        }
    }

    /// <summary>Answers a read beside the owner. It never waits here: its sender knows the owner.</summary>
    private async Task HandleAsReplicaAsync(
        HttpContext context, ShardRequestHeaders headers, ShardId shard, string? key, RequestDelegate next)
    {
        var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
        if (!isRead)
        {
            await ShardProblems.InvalidAsync(
                context, host, $"{ShardHeaders.Replica} is for GET and HEAD: only the owner writes.")
                .ConfigureAwait(false);
            return;
        }
        var admission = host.EnterAsReplica(shard);
        if (!admission.IsServed)
        {
            await ShardProblems.MisdirectedAsync(context, host, admission).ConfigureAwait(false);
            return;
        }
        context.Response.Headers[ShardHeaders.Replica] = "1";
        await ServeAsync(context, headers, admission, key, next).ConfigureAwait(false);
    }

    /// <summary>Runs a request that was let in.</summary>
    public async Task ServeAsync(
        HttpContext context, ShardRequestHeaders headers, ShardAdmission admission, string? key, RequestDelegate next)
    {
        context.Response.RegisterForDispose(admission);
        // Only now is it certain that this instance knows the shard's range.
        if (KeyAgreement.RefuseShard(context, host, admission.Shard, key, headers.Key) is { } refusal)
        {
            await ShardProblems.InvalidAsync(context, host, refusal).ConfigureAwait(false);
            return;
        }
        if (headers.Divert is { } divert && await divert(admission).ConfigureAwait(false))
            return;
        if ((key ?? headers.Key) is { } noted)
            admission.Note(noted);
        Stamp(context.Response.Headers, admission);
        if (headers.IsRouted && !headers.Forwarded && context.Features.Get<DualPortFeature>() is not null)
            context.Response.Headers[ShardHeaders.Http2] = "1";
        if (Activity.Current is { IsAllDataRequested: true } span)
            span.SetTag("key", key).SetTag("shard.id", admission.Shard.Value);
        RequestKey.Enter(host.Namespace, admission, key ?? headers.Key, headers.WrittenKey);
        context.Features.Set<IShardFeature>(new ShardFeature(admission));
        EndpointResponses.Watch(context);
        ShardServices.Enter(context, host, admission, key);
        host.EnterScope(headers.Within, admission);
        var direct = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        var gated = new GatedResponseBody(direct, admission);
        context.Features.Set<IHttpResponseBodyFeature>(gated);
        var (isReleased, wasExecuted) = (false, true);
        try
        {
            await RunAsync(context, admission, key, headers.Key, next).ConfigureAwait(false);
            FailedResponses.Check(context.Response, admission);
            isReleased = await gated.TryFinishAsync(context.RequestAborted).ConfigureAwait(false);
        }
        catch (OwnershipLostException lost)
        {
            // The gate has closed; what the request wrote is withheld below.
            wasExecuted = lost.WasExecuted;
        }
        catch (Exception failure)
        {
            context.RequestServices?.GetService<IFailureObserver>()?.Observe(context, failure);
            FailedResponses.CheckThrown(context, admission);
            throw;
        }
        finally
        {
            context.Features.Set(direct);
        }
        if (isReleased)
            return;
        // A router retries, and counts the request itself if it gives up.
        if (!headers.IsRouted)
            router?.Traffic.RecordUnanswered(admission.Shard);
        await WithholdAsync(context, admission, wasExecuted).ConfigureAwait(false);
    }

    private async ValueTask RunAsync(
        HttpContext context, ShardAdmission admission, string? key, string? sentKey, RequestDelegate next)
    {
        var watch = new DepartureWatch(context, admission, host.Time);
        try
        {
            var guarded = GuardedRequest.Around(host, admission, key ?? sentKey, next);
            var running = copies.RunAsync(context, admission, key, sentKey, guarded);
            if (!running.IsCompleted)
                watch.Start();
            await running.ConfigureAwait(false);
        }
        catch (Exception failure) when (watch.HasIntervened
            && (failure is OperationCanceledException or WebSocketException or IOException || !admission.MayRelease()))
        {
            // The handler has ended as it was told to.
        }
        finally
        {
            watch.Stop(context);
        }
    }

    /// <summary>To the next owner, once. The request is not inside the shard here: the yield does not wait for it,
    /// because the next owner lets it wait for the yield (R13, C11).</summary>
    private async Task HandOffAsync(
        HttpContext context, ShardRequestHeaders headers, ShardAdmission admission, string? key, RequestDelegate next)
    {
        if (KeyAgreement.RefuseShard(context, host, admission.Shard, key, headers.Key) is { } refusal)
        {
            await ShardProblems.InvalidAsync(context, host, refusal).ConfigureAwait(false);
            return;
        }
        if (ForwardTarget.NextOwner(admission, headers.Revision) is not { } target)
        {
            await ShardProblems.MisdirectedAsync(context, host, admission).ConfigureAwait(false);
            return;
        }
        // A next owner that lags behind would send the caller back here (C12).
        var result = await Forwarder.SendAsync(
            context, target, host.Options.ForwardTimeout,
            response => !HostAnswer.IsMisdirected(response)
                || HttpAttempt.RevisionOf(response) >= admission.Revision.Value)
            .ConfigureAwait(false);
        if (result.Outcome == AttemptOutcome.Completed)
            return;
        if (result.MayRetry && host.TryEnter(admission.Shard) is { } own)
        {
            // The move was given up, or the shard has come back, while the other instance let the request wait.
            await ServeAsync(context, headers, own, key, next).ConfigureAwait(false);
            return;
        }
        if (result.Outcome == AttemptOutcome.Misdirected)
        {
            await ShardProblems.MisdirectedAsync(context, host, admission).ConfigureAwait(false);
            return;
        }
        if (result.Outcome == AttemptOutcome.NotSent)
            host.ForwardingFailed(admission.Shard);
        await ShardProblems.UnavailableAsync(
            context, host, $"Shard {admission.Shard} is moving to another instance, but {result.Reason}.",
            wasExecuted: result.Outcome != AttemptOutcome.NotSent).ConfigureAwait(false);
    }

    private async Task WithholdAsync(HttpContext context, ShardAdmission admission, bool wasExecuted)
    {
        var detail = admission.IsOverdue
            ? $"Shard {admission.Shard} is moving, and the request did not finish within MoveGracePeriod."
            : $"Instance {host.InstanceId} lost shard {admission.Shard} while the request ran.";
        if (context.Response.HasStarted)
        {
            if (!GrpcCall.TryInterrupt(context, detail))
                context.Abort();
            return;
        }
        context.Response.Clear();
        await ShardProblems.UnavailableAsync(context, host, detail, wasExecuted).ConfigureAwait(false);
    }

    private void Stamp(IHeaderDictionary headers, ShardAdmission admission)
    {
        headers[ShardHeaders.Shard] = admission.Shard.Value;
        headers[ShardHeaders.Generation] = admission.Generation.Value.ToString(CultureInfo.InvariantCulture);
        headers[ShardHeaders.Instance] = host.InstanceId.Value;
    }
}
