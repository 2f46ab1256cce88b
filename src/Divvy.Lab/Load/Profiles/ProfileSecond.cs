namespace Divvy.Lab.Load.Profiles;

/// <summary>What came of the requests that were due in one second of a run.</summary>
/// <param name="Count">Of them that ended.</param>
/// <param name="Hits">Of them that the gateway answered from memory.</param>
internal sealed record ProfileSecond(long Count, long Hits);
