using Divvy.Access.Roles;

namespace Divvy.Access.Audit;

/// <summary>Selects which pages of a long run, such as an export, enter the audit log: the first, and then one a
/// minute. All of them would displace every other entry. Thread-safe.</summary>
internal sealed class PagedRunSampler(TimeProvider time)
{
    /// <summary>When there are more runs, all are forgotten, which only causes additional entries.</summary>
    private const int MaxRuns = 1_024;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Dictionary<(string User, string Address, string Verb, string? Space), long> recordedAt = [];

    public bool ShouldRecord(Caller caller, string verb, string? space, bool isFirstPage)
    {
        var run = (caller.Name, caller.Address, verb, space);
        lock (gate)
        {
            if (!isFirstPage && recordedAt.TryGetValue(run, out var last) && time.GetElapsedTime(last) < Interval)
                return false;
            if (recordedAt.Count >= MaxRuns)
                recordedAt.Clear();
            recordedAt[run] = time.GetTimestamp();
            return true;
        }
    }
}
