namespace Divvy.Core.HotKeys;

/// <summary>One key's accesses in a window.</summary>
/// <param name="Key">The key; one of more than <see cref="KeyWindow.LongestName"/> characters is cut there.</param>
/// <param name="Hash">Where it lies in the hash space (<see cref="Keys.KeyHash"/>).</param>
/// <param name="Count">The number of requests. While there are few keys it is exact, and <paramref name="Error"/> is
/// 0.</param>
/// <param name="Error">How much of <paramref name="Count"/> may belong to other keys: the true count is within
/// Count - Error and Count. A key that came late into a crowded window may exceed that by a little, because a table
/// this small turns some newcomers away.</param>
/// <param name="Cost">What its requests took, in microseconds, as far as it was followed: at least this.</param>
public sealed record KeyCount(string Key, ulong Hash, long Count, long Error, long Cost);
