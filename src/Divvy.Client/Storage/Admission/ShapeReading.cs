using Divvy.Records.Shapes;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>A namespace's record of shapes, and the sessions that were alive after it was read.</summary>
/// <param name="Packed">The stored record. Empty: there is none.</param>
/// <param name="Sessions">Null: the servers are of a release that cannot list them.</param>
internal sealed record ShapeReading(byte[] Packed, IReadOnlyList<LiveSession>? Sessions)
{
    /// <summary>The servers were rolled back to a release that cannot return the record, which renumbers an enum.
    /// </summary>
    public bool HidesNumbers { get; init; }

    /// <summary>Whether an instance, or the server at which it has registered, runs version 0.3.0 or earlier.</summary>
    public bool ShowsOlderRelease => Sessions?.Any(one => !one.ChecksShapes) == true;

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
