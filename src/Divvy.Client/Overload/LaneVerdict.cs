namespace Divvy.Client.Overload;

/// <summary>How the wait for a place in a lane ends.</summary>
internal enum LaneVerdict
{
    /// <summary>It has a place, and has to leave it.</summary>
    Go,

    /// <summary>It cannot be answered before its deadline.</summary>
    Refused,

    /// <summary>The instance has lost its shards: look at the table again.</summary>
    Elsewhere,
}
