using Divvy.Programs.Application;
using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Stored bytes follow what is alive, and not how often it has failed.</summary>
internal sealed class ResidueRules(Evidence evidence)
{
    /// <summary>An entity's journals hold each of its calls once.</summary>
    public void CheckJournals()
    {
        foreach (var pages in evidence.History.Values.Where(value => StoredKinds.KindOf(value) is "run").GroupBy(value => value.Key))
        {
            var turns = evidence.Turns[pages.Key].DistinctBy(turn => (turn.Job.Work, turn.Cause, turn.Job.Input)).ToList();
            var views = evidence.Turns[pages.Key].SelectMany(turn => turn.Observations).Select(seen => seen.View).OfType<EntityView>();
            var viewBytes = views.Select(view => view.Items!.Length + (10 * view.Timers.Count)).DefaultIfEmpty().Max();
            var allowed = turns.SelectMany(turn => turn.Block).Sum(one => JournalBytesOf(one.Instruction, viewBytes));
            var stored = pages.Sum(page => page.Bytes.Length);
            if (stored > allowed && turns.Count > 0)
            {
                var details = $"{pages.Key} has {stored} bytes, and its calls need {allowed}";
                evidence.Findings.Add(new("residue", "journals have grown with the attempts", pages.Key, details));
            }
        }
    }

    /// <summary>Finds what is left besides the data of live entities, when no work is parked and all retentions have passed.</summary>
    public List<Finding> FindResidue(IReadOnlyList<ExportedValue> values, bool hasExpiredValues, long memoryBytes)
    {
        List<Finding> findings = [];
        foreach (var same in values.GroupBy(value => (value.Key, Kind: StoredKinds.KindOf(value))))
        {
            var own = same.Where(value => value.Name != nameof(Witness)).ToList();
            var (key, kind) = same.Key;
            if (own.Count <= CountAllowed(key, kind))
                continue;
            var details = $"{key} has {string.Join(' ', own.Select(value => value.Name))}";
            findings.Add(new("residue", $"values of the kind '{kind}' are left", key, details));
        }

        if (hasExpiredValues)
            findings.Add(new("residue", "expired values are left", "", "the engine has not deleted them"));
        if (memoryBytes != 0)
            findings.Add(new("residue", "idle entities are left in memory", "", $"{memoryBytes} bytes"));
        return findings;
    }

    private static int JournalBytesOf(Instruction one, int viewBytes) => one.Times * one.Op switch
    {
        Op.Call or Op.Keyed or Op.Exists or Op.List => Allowances.JournalBytesPerCall,
        Op.Read or Op.Peek => Allowances.JournalBytesPerCall + viewBytes + one.Number,
        >= Op.Do and <= Op.As => one.Body.Sum(inner => JournalBytesOf(inner, viewBytes)),
        _ => 0,
    };

    private int CountAllowed(string key, string kind)
    {
        // A record and a claim for each projection.
        if (kind is "fill")
            return 4;
        // One for each partition.
        if (kind is "source")
            return 2;
        if (Expiring.Has(key) || evidence.Entities.GetValueOrDefault(key) is not { Snapshots: [.., var last] } entity || last.Run.Has(Op.Delete))
            return 0;
        return kind switch
        {
            StoredKinds.State => 1,
            "change" when last.Value < 0 => 1,
            "items" => 2,
            // A page has at least one item or one page below it, and these trees have at most three levels.
            "page" => 2 * entity.ItemCount,
            "timer" => entity.TimerCount,
            "last" => Math.Min(1, entity.Events.Count),
            _ => 0,
        };
    }
}
