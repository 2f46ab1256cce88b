using System.Collections.Concurrent;
using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Names the calls of a turn or a request, so that they have the same names when it runs again. Thread-safe.
/// </summary>
internal sealed class CallCounter
{
    private readonly ConcurrentDictionary<string, int> counts = [];

    /// <summary>Counts by entity, because calls to different ones can start in any order.</summary>
    public int Next(Address target) => counts.AddOrUpdate(target.Text, 0, static (_, count) => count + 1);
}
