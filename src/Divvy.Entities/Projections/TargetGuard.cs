using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>Gets the permission for each write to a projection's target. It reads the target's owner, has
/// <see cref="ClaimPolicy"/> decide where the claim is stored, and records the result in the target. Make one claim at
/// a time; the properties are thread-safe.</summary>
internal sealed partial class TargetGuard(EntityContext context, string projection, ProjectionTarget target)
{
    /// <summary>Instances that start together race to record the first owner.</summary>
    private const int Attempts = 2;

    private readonly LogThrottle rejectionLog = new();
    private readonly LogThrottle delayLog = new();
    private long version;

    /// <summary>The owner that this instance has last recorded in the target; null: none.</summary>
    private string? owner;

    /// <summary>The target's record has had at least this version.</summary>
    private long reached;

    /// <summary>Rows may have been sent at a version that the stored claim does not list as reached.</summary>
    private bool hasUnreportedWrites;

    private bool hasWarned;
    private volatile bool knowsUnclaimedUse;

    /// <summary>At least as high as every version that any instance had sent before the last claim.</summary>
    public long Version => Volatile.Read(ref version);

    /// <summary>False: the last claim was not stored, because an instance of version 0.3.0 keeps the records.</summary>
    public bool IsRecorded { get; private set; }

    /// <summary>Whether the last claim has shown that the target is up.</summary>
    public bool HasReachedTarget { get; private set; }

    /// <summary>Why this cluster must not write to the target; null: no reason is known.</summary>
    public string? Rejection { get; private set; }

    /// <summary>False: rows without an owner come from this cluster's values, and no claim of this instance records
    /// that yet.</summary>
    public bool NeedsClaim => !knowsUnclaimedUse || Version > 0;

    /// <summary>Remembers that version 0.3.0 has used the target for these values. Its rebuild deletes the record that
    /// says so.</summary>
    public void NoteUnclaimedUse() => knowsUnclaimedUse = true;

    /// <summary>False: nothing may be sent now. The cause is logged.</summary>
    /// <param name="neededVersion">The highest version that will be sent.</param>
    /// <param name="era">The era of the shard whose states will be sent. A failover may have lost those of an earlier
    /// era, and a claim that is stored afterwards would hide that.</param>
    public async Task<bool> ClaimAsync(long neededVersion, long era)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (await target.ReadOwnerAsync(assumesRows: Version > 0).ConfigureAwait(false) is not { } request)
                return false;
            HasReachedTarget = request.RecordsOwner;
            request.HasLostRows = IsBehind(request);
            var reply = await AskAsync(request, neededVersion, era).ConfigureAwait(false);
            if (!IsGranted(reply))
                return false;
            IsRecorded = reply.TargetClaim is not null;
            if (reply.TargetClaim is not { } claim)
                return true;
            Volatile.Write(ref version, claim.Version);
            WarnIfUnprotected(request);
            if (!request.RecordsOwner || await TryRecordAsync(request, claim).ConfigureAwait(false))
                return true;
        }

        return false;
    }

    /// <summary>Makes a claim if the target has changed behind this instance's back, or if the stored claim does not
    /// know how far it was written. Otherwise it writes nothing. Failures are logged.</summary>
    public async Task CheckAsync(long era)
    {
        if (owner is null || Rejection is not null)
            return;
        if (!hasUnreportedWrites)
        {
            var read = await target.ReadOwnerAsync(assumesRows: true).ConfigureAwait(false);
            if (read is null || (read.Owner == owner && !IsBehind(read)))
                return;
        }

        if (await ClaimAsync(0, era).ConfigureAwait(false))
            hasUnreportedWrites = false;
    }

    private bool IsBehind(ClaimRequest read) => read.RecordsOwner && read.TargetVersion < reached;

    /// <summary>Writes a granted claim to the target. That erases the evidence of lost rows, so it returns false if the
    /// target has lost some and the claim has not begun a rebuild.</summary>
    private async Task<bool> TryRecordAsync(ClaimRequest request, TargetClaim claim)
    {
        reached = Math.Max(reached, claim.Reached);
        // Another instance may have raised the version since this one has read it. Only a later read can tell.
        if (!request.HasLostRows && IsBehind(request))
        {
            var again = await target.ReadOwnerAsync(assumesRows: true).ConfigureAwait(false);
            if (again is null || IsBehind(again))
                return false;
        }

        if (!await target.TryWriteOwnerAsync(request.Owner, claim).ConfigureAwait(false))
            return false;
        if (request.HasLostRows)
            LogLostRows(context.Log, projection);
        owner = claim.Owner;
        reached = claim.Version;
        hasUnreportedWrites = true;
        return true;
    }

    private async Task<EntityReply> AskAsync(ClaimRequest request, long neededVersion, long era)
    {
        var setup = context.Services.GetKeyedService<StoreSetup>(context.Transport.Namespace);
        request.Cluster = context.Cluster() ?? "";
        request.ClusterName = setup?.ClusterName ?? "";
        request.KnownVersion = Version;
        request.NeededVersion = neededVersion;
        var operation = new EntityRequest { Fill = new() { Projection = projection, Claim = request }, Era = era };
        try
        {
            return await context.Transport.SendAsync(FillRecord.Key, operation, default).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            return EntityReply.Failed(Outcome.Unavailable, failure.SafeMessage());
        }
    }

    private bool IsGranted(EntityReply reply)
    {
        if (!reply.IsDone)
        {
            target.CountFailure(reply.Cause);
            if (context.HasSession() && delayLog.IsDue(context.NowMs))
                LogDelayed(context.Log, projection, reply.Cause);
            return false;
        }

        Rejection = reply.TargetClaim?.Rejection?.Reason;
        if (Rejection is null)
            return true;
        var advice = $"{Rejection}: {TargetClaim.RemedyFor(projection, context.Transport.Namespace)}";
        target.CountFailure($"It writes nothing, because {advice}.");
        if (rejectionLog.IsDue(context.NowMs))
            LogRejected(context.Log, projection, advice);
        return false;
    }

    private void WarnIfUnprotected(ClaimRequest request)
    {
        if (request.RecordsOwner || hasWarned)
            return;
        hasWarned = true;
        LogUnprotected(context.Log, projection);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The projection {Projection} writes nothing, because {Advice}.")]
    private static partial void LogRejected(ILogger logger, string projection, string advice);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The projection {Projection} is delayed. {Cause}")]
    private static partial void LogDelayed(ILogger logger, string projection, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The target of the projection {Projection} has lost rows, because it was restored or emptied."
            + " It is being rebuilt.")]
    private static partial void LogLostRows(ILogger logger, string projection);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The target of the projection {Projection} records no owner, so another cluster could overwrite it."
            + " Implement IProjectionOwnership in its class.")]
    private static partial void LogUnprotected(ILogger logger, string projection);
}
