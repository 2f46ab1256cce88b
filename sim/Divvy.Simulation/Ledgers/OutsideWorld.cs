using Divvy.Entities;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Ledgers;

/// <summary>What effects and the projection have done outside of the cluster, to compare with the final states.</summary>
internal sealed class OutsideWorld(RunReport report)
{
    public static readonly string[] TallyKeys = [.. Enumerable.Range(0, 12).Select(number => $"tally-{number}")];

    private readonly SortedDictionary<int, (string Key, Guid Id)> charges = [];
    private readonly Dictionary<string, int> announced = [];
    private readonly SortedDictionary<string, EntityChange<int>> table = new(StringComparer.Ordinal);

    public List<string> ProjectedKeys => [.. table.Values.Where(row => !row.IsDeleted).Select(row => row.Key)];

    public void Charged(string key, int operation, Guid id, int attempt)
    {
        if (!charges.TryAdd(operation, (key, id)) && charges[operation].Id != id)
            report.Violated("effects", $"operation {operation} was charged under two identifiers");
        if (attempt > Provider.Attempts)
            report.Violated("failures", $"operation {operation} has got attempt {attempt}");
        report.Count("attempts of effects");
    }

    /// <summary>A former owner can repeat an announcement, but none is skipped.</summary>
    public void Announced(string key, int number)
    {
        var last = announced.GetValueOrDefault(key);
        if (number > last + 1)
            report.Violated("effects", $"announcement {number} of {key} came after {last}");
        announced[key] = Math.Max(last, number);
    }

    public void Project(EntityChange<int> change)
    {
        var row = table.GetValueOrDefault(change.Key);
        if (change.Version == row.Version && change != row)
            report.Violated("projections", $"{change.Key} has two states with the version {change.Version}");
        if (change.Version > row.Version)
            table[change.Key] = change;
        report.Count("changes projected");
    }

    public int RowOf(string key) => table.GetValueOrDefault(key).State;

    /// <summary>What has yet to happen; null: nothing.</summary>
    public (string Checker, string What)? FindPending(Dictionary<string, TillState> tills, Dictionary<string, int> tallies)
    {
        foreach (var (key, till) in tills)
        {
            if (till.Open is [var operation, ..])
                return (till.Charges.ContainsKey(operation) ? "effects" : "failures", $"operation {operation} of {key} has no outcome");
            if (till.Confirmed < till.Announced)
                return ("effects", $"announcement {till.Confirmed + 1} of {key} has no outcome");
        }

        var wrong = tallies.Keys.FirstOrDefault(key => RowOf(key) != tallies[key]);
        return wrong is null ? null : ("projections", $"{wrong} is {tallies[wrong]}, but its row is {RowOf(wrong)}");
    }

    public void Judge(Dictionary<string, TillState> tills)
    {
        foreach (var fault in tills.Values.SelectMany(till => till.Faults).Take(1))
            report.Violated(fault.Split(':')[0], fault);
        foreach (var (operation, _) in charges.Where(one => tills[one.Value.Key].Charges.GetValueOrDefault(one.Key) != one.Value.Id))
            report.Violated("effects", $"operation {operation} was charged, but its turn was not stored");
    }
}
