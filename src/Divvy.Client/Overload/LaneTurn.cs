namespace Divvy.Client.Overload;

/// <summary>What a lane has decided of an attempt.</summary>
/// <param name="Verdict">Whether it may go.</param>
/// <param name="Request">The attempt.</param>
/// <param name="AtMs">When that was decided.</param>
/// <param name="UnderWay">How many were under way then, itself included if it may go.</param>
internal readonly record struct LaneTurn(LaneVerdict Verdict, LaneRequest Request, long AtMs, int UnderWay);
