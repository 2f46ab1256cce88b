using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Core.Hosting;
using Divvy.Core.Keys;
using Divvy.Core.Routing;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore;

/// <summary>Brings a request whose caller knows nothing of shards to its owner: lets it in here, or sends it on, and
/// again while the shard moves. Thread-safe.</summary>
/// <remarks>This instance acts as the caller's router. It sends with a router's headers, so that whoever gets the
/// request answers 421 instead of searching in turn (one hop), and tries again only what <see cref="RetryRules"/>
/// allow: what was certainly not executed, or may be executed twice.</remarks>
internal sealed class OwnerSearch(ShardHost host, ShardRouter router, ShardDoor door)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The stay in the shard when the request runs here; null: it has been answered.</summary>
    public async Task<ShardAdmission?> FindAsync(HttpContext context, ShardRequestHeaders headers, string key)
    {
        using var late = new CancellationTokenSource(host.Options.ForwardTimeout, host.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, context.RequestAborted);
        var journey = new Journey(context, headers, key);
        try
        {
            while (true)
            {
                var table = router.Table;
                if (await StepAsync(journey, table, both.Token).ConfigureAwait(false))
                    return journey.Admission;
            }
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            return null;
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            await UnavailableAsync(
                journey, $"No owner took key '{key}' within {host.Options.ForwardTimeout.TotalSeconds:0.###} s"
                    + $" and {journey.Attempts} attempts: {journey.Reason}.").ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>One look at the table and what follows from it. True: the request is let in, or answered.</summary>
    private async Task<bool> StepAsync(Journey journey, RoutingTable table, CancellationToken cancellationToken)
    {
        var entry = table.Find(journey.Hash);
        if ((entry?.Shard ?? host.FindShard(journey.Hash)) is not { } shard)
            return await WaitForTableAsync(journey, table, cancellationToken).ConfigureAwait(false);
        var isOwn = entry?.Owner?.Instance == host.InstanceId;
        // Where the table says that the shard is here, the request waits until this instance knows it, too (R16).
        var request = new ShardRequest(
            shard, isOwn ? entry!.Generation : default, isOwn ? entry!.Revision : default)
            .SentFrom(journey.Headers.Within, host, journey.Hash);
        var admission = await host.EnterAsync(request, cancellationToken).ConfigureAwait(false);
        if (admission.IsServed)
        {
            journey.Admission = admission;
            return true;
        }
        if (admission.Kind == AdmitKind.Overloaded)
        {
            await UnavailableAsync(journey, ShardProblems.Describe(admission, host)).ConfigureAwait(false);
            return true;
        }
        // Whoever this instance gave the shard to may have given it on since, which the table hears first.
        var isHandOff = admission.Kind == AdmitKind.Forward && (isOwn || !(entry?.Revision > admission.Revision));
        if (admission.Kind != AdmitKind.Forward && TryLearn(admission, entry))
            return false;
        var target = isHandOff ? ForwardTarget.NextOwner(admission, default)
            : isOwn ? null
            : ForwardTarget.Owner(entry);
        if (target is not null)
            return await SendAsync(journey, target, entry, table, cancellationToken).ConfigureAwait(false);
        journey.Reason = $"shard {shard} currently has no owner";
        await router.WaitForChangeAsync(table, cancellationToken).ConfigureAwait(false);
        return false;
    }

    private async Task<bool> SendAsync(
        Journey journey,
        ForwardTarget target,
        RouteEntry? entry,
        RoutingTable table,
        CancellationToken cancellationToken)
    {
        journey.Attempts++;
        var lane = router.LanesTo(target.Address).Requests;
        lane.NoteAttempt();
        target = target with { Cluster = router.Cluster, Credential = router.Credential };
        var result = await door.Forwarder.SendAsync(
            journey.Context, target, host.Options.AnswerTimeout,
            response => IsForCaller(response, entry), lane.Abandoned).ConfigureAwait(false);
        if (result.Outcome == ForwardOutcome.Answered)
        {
            lane.EarnRetries(wasRetry: journey.Attempts > 1);
            return true;
        }
        journey.Reason = result.Reason;
        journey.MayHaveRun |= result.Outcome == ForwardOutcome.Unknown;
        if (target.IsHandOff && result.Outcome == ForwardOutcome.NotSent)
            host.ForwardingFailed(target.Shard);
        if (!result.MayRepeat)
        {
            await UnavailableAsync(journey, $"Shard {target.Shard} is at another instance, but {result.Reason}.")
                .ConfigureAwait(false);
            return true;
        }
        ClientMetrics.Retries.Add(
            1, new("namespace", host.Namespace),
            new("reason", result.Outcome == ForwardOutcome.Refused ? "misdirected" : "connection"));
        await new RoutePause(router, ShortestPause, LongestPause, host.Time, router.Dice)
            .WaitAsync(table, target.Shard, lane, journey.Attempts, cancellationToken).ConfigureAwait(false);
        return false;
    }

    /// <summary>What a host refused is searched for again; what the application said is the answer.</summary>
    private bool IsForCaller(HttpResponseMessage response, RouteEntry? entry)
    {
        if (HostAnswer.IsMisdirected(response))
        {
            if (entry is not null && MisdirectedHint.Read(response, entry) is { } hint)
                router.Learn(hint);
            return false;
        }
        return !HostAnswer.IsUnavailable(response)
            || !RetryRules.MayRetry(response.RequestMessage!, response, isResendable: true);
    }

    /// <summary>This instance may have heard of a move before the table has.</summary>
    private bool TryLearn(ShardAdmission admission, RouteEntry? entry)
    {
        if (entry is null || admission.OwnerAddress is not { } address || admission.Revision <= entry.Revision)
            return false;
        router.Learn(entry with
        {
            Revision = admission.Revision,
            Generation = admission.Generation,
            Owner = admission.Owner,
            Address = address,
        });
        return true;
    }

    /// <summary>Before the first table has come: a moment, unless the servers have refused this instance.</summary>
    private async Task<bool> WaitForTableAsync(
        Journey journey, RoutingTable table, CancellationToken cancellationToken)
    {
        if (table.IsListed || host.IsListed)
        {
            await ShardProblems.InvalidAsync(journey.Context, host, ShardProblems.ListedDetail(host))
                .ConfigureAwait(false);
            return true;
        }
        if (host.RegistrationProblem is { } problem)
        {
            await UnavailableAsync(journey, ShardProblems.NotRegisteredDetail(host, problem)).ConfigureAwait(false);
            return true;
        }
        journey.Reason = $"instance {host.InstanceId} has no routing table yet";
        await router.WaitForChangeAsync(table, cancellationToken).ConfigureAwait(false);
        return false;
    }

    private Task UnavailableAsync(Journey journey, string detail) =>
        ShardProblems.UnavailableAsync(journey.Context, host, detail, journey.MayHaveRun);

    /// <summary>One request over all its attempts.</summary>
    private sealed class Journey(HttpContext context, ShardRequestHeaders headers, string key)
    {
        public HttpContext Context => context;

        public ShardRequestHeaders Headers => headers;

        public ulong Hash { get; } = KeyHash.Of(key);

        public int Attempts { get; set; }

        public string Reason { get; set; } = "no attempt was made";

        public bool MayHaveRun { get; set; }

        public ShardAdmission? Admission { get; set; }
    }
}
