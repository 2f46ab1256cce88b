using Divvy.Rpc.Sharding;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Storage;

/// <summary>A namespace's record of shapes, and the sessions that were alive after it was read.</summary>
/// <param name="Packed">The stored record. Empty: there is none.</param>
/// <param name="Sessions">Null: the servers are of a release that cannot list them.</param>
internal sealed record ShapeReading(byte[] Packed, IReadOnlyList<LiveSession>? Sessions)
{
    /// <summary>Well above the time between two rounds, because the older instance can stop at any time between them.
    /// </summary>
    private const long OlderReleaseAheadMs = 60_000;

    /// <summary>The Unix time of the reading.</summary>
    public long NowMs { get; init; }

    /// <summary>The servers were rolled back to a release that cannot return the record, which renumbers an enum.
    /// </summary>
    public bool HidesNumbers { get; init; }

    /// <summary>Whether an instance, or the server at which it has registered, runs version 0.3.0 or earlier.</summary>
    public bool ShowsOlderRelease => Sessions?.Any(one => !one.ChecksShapes) == true;

    /// <summary>Notes that an older release runs, for the instances that start after it has stopped.</summary>
    /// <returns>The same record if it needs no change.</returns>
    public ShapeRecord NoteOlderRelease(ShapeRecord record)
    {
        if (!ShowsOlderRelease || record.OlderReleaseUntilMs >= NowMs + OlderReleaseAheadMs)
            return record;
        var next = record.Clone();
        next.OlderReleaseUntilMs = NowMs + (2 * OlderReleaseAheadMs);
        return next;
    }

    /// <summary>Does the same for version 0.4.0, whose sessions are in the record.</summary>
    /// <param name="record">The record to store.</param>
    /// <param name="stored">The record as it was read, which still has the sessions that have just ended.</param>
    public ShapeRecord NoteVersion4(ShapeRecord record, ShapeRecord stored)
    {
        if (stored.Sessions.All(one => one.WritesMarks) || record.Version4UntilMs >= NowMs + OlderReleaseAheadMs)
            return record;
        var next = record.Clone();
        next.Version4UntilMs = NowMs + (2 * OlderReleaseAheadMs);
        return next;
    }

    /// <summary>Tells an applicant who else runs. Without a list, every recorded session may.</summary>
    public ShapeApplicant Inform(ShapeApplicant applicant, ShapeRecord record)
    {
        var recorded = record.Sessions.Select(one => one.Session).Append(applicant.Session).ToHashSet();
        if (Sessions is null)
            return applicant with { LiveSessions = recorded };
        return applicant with
        {
            LiveSessions = Sessions.Select(one => one.Session).ToHashSet(),
            HasOlderInstances = Sessions.Any(one => !one.ChecksShapes && !recorded.Contains(one.Session)),
        };
    }
}
