using Divvy.Client.Http;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Hosting;

// Admits requests to the host's shards.
public sealed partial class ShardHost
{
    /// <summary>Admits a request. Waits while the shard is moving here, or while the request has newer routing
    /// information than this instance. Dispose the result after the response is sent.</summary>
    /// <exception cref="OperationCanceledException">The caller cancelled while waiting.</exception>
    public ValueTask<ShardAdmission> EnterAsync(ShardRequest request, CancellationToken cancellationToken = default)
    {
        return TryEnter(request.Shard) is { } served
            ? ValueTask.FromResult(served)
            : EnterSlowlyAsync(request, cancellationToken);
    }

    /// <summary>Lets a request in where the shard is owned and open; null: <see cref="EnterAsync"/> decides.</summary>
    internal ShardAdmission? TryEnter(ShardId shard)
    {
        if (IsFinishing || shell.FindGate(shard) is not { } door || !door.TryEnter(clock.NowMs, out var admission))
            return null;
        return Decided(shard, new AdmitResult { Kind = AdmitKind.Serve, Admission = admission });
    }

    /// <summary>Whether a request comes from another cluster, to an address that was one of its instances'.</summary>
    internal bool IsForeign(string? cluster) =>
        cluster is { Length: > 0 } && Cluster is { Length: > 0 } own && cluster != own;

    /// <summary>False: the key belongs to another shard. True also where no key leads to a shard, or where this
    /// instance has not heard of the shard.</summary>
    internal bool Covers(ShardId shard, string key)
    {
        var hash = KeyHash.Of(key);
        return IsListed || directory.Find(hash) == shard || directory.Find(shard)?.Range.Contains(hash) != false;
    }

    /// <summary>Whether this instance has the shard, expects it, or has had it lately.</summary>
    internal bool Knows(ShardId shard) => shell.FindGate(shard) is not null;

    /// <summary>Whether requests for the shard are let in as they come.</summary>
    internal bool IsOpen(ShardId shard) => shell.FindGate(shard)?.IsOpen == true;

    /// <summary>Lets a read in at a prepared standby; otherwise, and always in an exclusive namespace, it is
    /// misdirected.</summary>
    internal ShardAdmission EnterAsReplica(ShardId shard) =>
        !directory.IsExclusive
            && shell.Drive((machine, now) => machine.AdmitReplica(shard, now)) is { } admission
            ? new ShardAdmission(shell, shard, new AdmitResult { Kind = AdmitKind.Serve, Admission = admission })
            {
                IsReplica = true,
            }
            : new ShardAdmission(shell, shard, new AdmitResult { Kind = AdmitKind.Misdirected });

    /// <summary>From here on, this flow of control is the handler of a request that was let in.</summary>
    internal void EnterScope(string? chain, ShardAdmission admission) => ShardScope.Enter(
        chain, ShardScope.Name(Namespace, admission.Shard, Session), admission.Shard,
        admission.IsReplica ? null : Stamps);

    /// <summary>The shard of a request that was let in, as its handler knows it.</summary>
    internal ShardContext ContextOf(ShardAdmission admission)
    {
        var role = directory.Find(admission.Shard);
        return new ShardContext
        {
            Namespace = options.Namespace,
            Shard = admission.Shard,
            Range = role?.Range ?? default,
            Generation = admission.Generation,
            Attempt = 1,
            Reason = role?.Reason ?? "",
            OwnershipEnded = admission.TenureEnded,
            Loads = standing,
        };
    }

    /// <summary>A request could not be forwarded to the next owner.</summary>
    internal void ForwardingFailed(ShardId shard) => shell.Drive((machine, _) => machine.ForwardingFailed(shard));

    private async ValueTask<ShardAdmission> EnterSlowlyAsync(ShardRequest request, CancellationToken cancellationToken)
    {
        if (IsFinishing && request is { Stamp: null, Nested: false } && IsOpen(request.Shard))
            return Decided(request.Shard, new AdmitResult { Kind = AdmitKind.Misdirected });
        var maxWait = request.MaxWait is { } wait && wait < options.MaxQueueTime ? wait : options.MaxQueueTime;
        // Whatever is still inside has been cancelled, and waits for nothing any more.
        if (directory.Departures.IsOverdue(request.Shard))
            request = request with { Stamp = null };
        var result = await shell.AdmitAsync(request, (long)maxWait.TotalMilliseconds, cancellationToken)
            .ConfigureAwait(false);
        return Decided(result.LetInto ?? request.Shard, result);
    }

    private ShardAdmission Decided(ShardId shard, in AdmitResult result)
    {
        if (ClientMetrics.Admissions.Enabled)
        {
            ClientMetrics.Admissions.Measure(
                1, new("namespace", options.Namespace), new("decision", result.Kind.ToString()));
        }
        if (result.Kind != AdmitKind.Serve)
            return new ShardAdmission(shell, shard, result);
        return new ShardAdmission(shell, shard, result, loads.Of(shard), directory.Departures.Of(shard), traffic.Meter);
    }
}
