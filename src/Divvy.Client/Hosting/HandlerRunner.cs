using System.Diagnostics;
using Divvy.Client.Containment;
using Divvy.Client.Hosting.Session;
using Divvy.Client.Hosting.StateTransfer;
using Divvy.Client.Http;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Hosting;

/// <summary>Turns a call of the machine into a call of the application's handler, with the hand-over around it (R14).
/// What the application hands over is kept here, too, until another instance serves the shard (R23).</summary>
internal sealed class HandlerRunner(
    ShardHostOptions options,
    IShardHandler handler,
    HandOverInbox inbox,
    HandOverInbox kept,
    HandOverSender sender,
    HandOverRelay relay,
    TimeProvider time,
    ILogger logger)
{
    private const int MaxErrorLength = 500;

    public StandingLoads? Loads { get; init; }

    public HostReporter Reporter { get; } = new(new ProgressTracker(time, logger));

    public CrashGuard? Guard { get; init; }

    /// <inheritdoc cref="ShardContext.HasSessionExpired"/>
    public required Func<bool> HasSessionExpired { get; init; }

    /// <inheritdoc cref="Tenures.Link"/>
    public Func<long, CancellationToken, CancellationToken>? LinkTenure { get; set; }

    /// <summary>Never throws: what the handler throws is its result.</summary>
    public async Task<HandlerResult> RunAsync(
        HandlerCall call, CancellationToken ownershipEnded, CancellationToken cancellationToken)
    {
        RequestKey.Clear();
        var start = time.GetTimestamp();
        Reporter.Progress.Begin(call, cancellationToken);
        var prepares = call.Kind == HandlerKind.PrepareAdd;
        HandlerResult result;
        try
        {
            using var scope = ShardScope.EnterMove();
            if (Guard is not null && (prepares || call.Kind == HandlerKind.Add))
            {
                await Guard.BeginLoadAsync(call.Shard, call.Revision, prepares, cancellationToken)
                    .ConfigureAwait(false);
            }

            result = await InvokeAsync(call, ContextOf(call, ownershipEnded), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Whatever the application throws: the machine decides whether to try again.
            logger.HandlerFailed(failure, call.Kind.ToString(), call.Shard, call.Attempt);
            result = HandlerResult.Failure(Describe(failure));
        }
        Guard?.EndLoad(call.Shard, call.Kind, result.Succeeded);
        Reporter.Progress.End(call);
        var took = time.GetElapsedTime(start);
        Reporter.Note(call.Kind, took, result.Succeeded ? null : result.Error);
        ClientMetrics.HandlerDuration.Measure(
            took.TotalSeconds,
            new("namespace", options.Namespace),
            new("operation", call.Kind.ToString()),
            new("outcome", result.Succeeded ? "ok" : "failed"));
        return result;
    }

    /// <summary>No state handed over for the shard counts here any more.</summary>
    public void Forget(ShardId shard)
    {
        inbox.Discard(shard);
        kept.Discard(shard);
    }

    private HandOver? Find(HandlerCall call) =>
        kept.Find(call.Shard, call.HandedOverAt) ?? inbox.Find(call.Shard, call.HandedOverAt);

    /// <summary>Nothing can be sent to an instance without an address, so it takes the state from the servers.
    /// </summary>
    private async ValueTask TakeRelayedAsync(HandlerCall call)
    {
        if (options.TakesRequests || call.HandedOverAt == Revision.None || kept.Contains(call.Shard, call.HandedOverAt))
            return;
        var (state, reason) = await relay.TakeAsync(call.Shard, call.HandedOverAt).ConfigureAwait(false);
        if (reason is null)
            kept.TryKeep(call.Shard, call.HandedOverAt, state);
        else
            logger.HandOverFailed(call.Shard, options.InstanceId, reason);
    }

    private FormerShard[] Find(IEnumerable<LeftShard> parents) =>
    [
        .. parents.Select(parent => new FormerShard(
            parent.Shard, parent.Range, parent.Generation, kept.Find(parent.Shard, parent.YieldedUnder))),
    ];

    private async ValueTask<HandlerResult> InvokeAsync(
        HandlerCall call, ShardContext context, CancellationToken cancellationToken)
    {
        switch (call.Kind)
        {
            case HandlerKind.PrepareAdd:
                await handler.PrepareAddAsync(context, cancellationToken).ConfigureAwait(false);
                return HandlerResult.Success;
            case HandlerKind.Add:
                await TakeRelayedAsync(call).ConfigureAwait(false);
                // Kept until the call succeeded, so that a repeated one gets it, too.
                if (call.Parents.IsEmpty)
                    await handler.AddAsync(context, Find(call), cancellationToken).ConfigureAwait(false);
                else
                    await handler.InheritAsync(context, Find(call.Parents), cancellationToken).ConfigureAwait(false);
                Forget(call.Shard);
                return HandlerResult.Success;
            case HandlerKind.PrepareDrop:
                var handOver = await handler.PrepareDropAsync(context, cancellationToken).ConfigureAwait(false);
                if (handOver is not null || !options.TakesRequests)
                    kept.TryKeep(call.Shard, call.Revision, handOver);
                return await SendAsync(call, handOver).ConfigureAwait(false);
            case HandlerKind.PassOn:
                await TakeRelayedAsync(call).ConfigureAwait(false);
                return await SendAsync(call, Find(call)).ConfigureAwait(false);
            case HandlerKind.Drop:
                await handler.DropAsync(context, cancellationToken).ConfigureAwait(false);
                return HandlerResult.Success;
            default:
                throw new UnreachableException($"no handler method for {call.Kind}");
        }
    }

    private async ValueTask<HandlerResult> SendAsync(HandlerCall call, HandOver? handOver)
    {
        if (handOver is null || call.Next is not { } next)
            return HandlerResult.Success;
        var reason = call.NextAddress is { Length: > 0 } address
            ? await sender.SendAsync(call.Shard, call.Revision, next, address, handOver).ConfigureAwait(false)
            : await relay.SendAsync(call.Shard, call.Revision, next, handOver).ConfigureAwait(false);
        ClientMetrics.HandOvers.Measure(
            1, new("namespace", options.Namespace), new("outcome", reason is null ? "ok" : "failed"));
        if (reason is null)
            return HandlerResult.SuccessWithHandOver;
        logger.HandOverFailed(call.Shard, call.NextAddress ?? next.Instance.Value, reason);
        return HandlerResult.Success;
    }

    private ShardContext ContextOf(HandlerCall call, CancellationToken ownershipEnded) => new()
    {
        Namespace = options.Namespace,
        Shard = call.Shard,
        Range = call.Range,
        Generation = call.Generation,
        Attempt = call.Attempt,
        Reason = call.Reason,
        OwnershipEnded = ownershipEnded,
        LinkOwnership = LinkTenure is { } link ? other => link(call.Tenure, other) : null,
        Guard = Guard,
        HasSessionExpired = HasSessionExpired,
        Loads = Loads,
        Progress = status => Reporter.Progress.Report(call, status),
        SendStoreNote = call is { Kind: HandlerKind.PrepareDrop, Next: { } next, NextAddress: [_, ..] address }
            ? note => sender.SendAsync(call.Shard, call.Revision, next, address, new(note), HandOverPath.StoreNote)
                .AsTask()
            : null,
    };

    private static string Describe(Exception failure)
    {
        var text = $"{failure.GetType().Name}: {failure.SafeMessage()}";
        return text.Length <= MaxErrorLength ? text : text[..MaxErrorLength];
    }
}
