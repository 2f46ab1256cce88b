using System.Text.RegularExpressions;

namespace Divvy.Testing;

/// <summary>Chooses the faults of runs. The choice depends on the steps and the seed, and not on the order of the
/// steps. Reads no clock, sends nothing, not thread-safe.</summary>
internal sealed partial class FaultPlanner
{
    private readonly HashSet<string> usualNames;

    /// <summary>For each single fault, the faults at the steps that happen only because of it.</summary>
    private readonly Dictionary<Fault, List<Fault>> duringRecovery = [];

    /// <summary>Takes two runs without faults. What differs between them is random, and identifies no step.</summary>
    public FaultPlanner(IReadOnlyList<Step> first, IReadOnlyList<Step> second)
    {
        usualNames = [.. first.Concat(second).Select(step => step.Name)];
        var others = second.ToLookup(step => step.Name);
        var groups = first.GroupBy(step => step.Name);
        Singles = Sort(groups.SelectMany(steps => CommonFaults([.. steps], [.. others[steps.Key]])));
    }

    /// <summary>Every fault at every step.</summary>
    public IReadOnlyList<Fault> Singles { get; }

    /// <summary>Takes the steps of the run with one of the <see cref="Singles"/>.</summary>
    public void Learn(Fault fault, IReadOnlyList<Step> steps)
    {
        var unusual = steps.Where(step => step.Number == 1 && !usualNames.Contains(step.Name));
        // Whether Divvy's own commits happen after a crash depends on timing.
        var faults = FaultsAt(unusual.Where(step => step.Method is not null), useKeys: false).ToList();
        if (steps.FirstOrDefault(step => step.Matches(fault)) is { } hit && RunsAgain(hit, fault.Kind))
        {
            var next = hit with { Number = hit.Number + 1, NumberOfKey = hit.NumberOfKey + 1 };
            faults.AddRange(FaultsAt([next], useKeys: fault.Step != hit.Id));
        }

        duringRecovery[fault] = Sort(faults);
    }

    /// <summary>Yields two or three faults at a time, at different steps. Fewer if the steps are too few.</summary>
    public IEnumerable<List<Fault>> Combine(int seed)
    {
        var seeds = new Random(seed);
        while (true)
        {
            var random = new Random(seeds.Next());
            List<Fault> plan = [];
            for (var count = random.Next(2, 4); count > 0; count--)
            {
                var recovery = plan.SelectMany(fault => duringRecovery.GetValueOrDefault(fault) ?? []);
                var likely = Unused(recovery, plan);
                var usual = Unused(Singles, plan);
                var choices = likely.Count > 0 && (usual.Count == 0 || random.Next(2) == 0) ? likely : usual;
                if (choices.Count > 0)
                    plan.Add(choices[random.Next(choices.Count)]);
            }

            yield return plan;
        }
    }

    private static bool RunsAgain(Step step, FaultKind kind) => kind switch
    {
        FaultKind.CrashBefore or FaultKind.Timeout or FaultKind.Error or FaultKind.Unavailable => true,
        FaultKind.CrashAfter or FaultKind.Move => step.Faults.Contains(FaultKind.Timeout),
        _ => false,
    };

    private static List<Fault> Unused(IEnumerable<Fault> faults, List<Fault> plan) =>
        [.. faults.Where(fault => plan.TrueForAll(planned => planned.Step != fault.Step))];

    private static IEnumerable<Fault> CommonFaults(List<Step> first, List<Step> second)
    {
        var keys = first.Select(step => step.Key).ToHashSet();
        var useKeys = keys.Count > 1
            && keys.SetEquals(second.Select(step => step.Key))
            && !keys.Any(Identifier().IsMatch);
        return FaultsAt(first, useKeys).Intersect(FaultsAt(second, useKeys));
    }

    private static IEnumerable<Fault> FaultsAt(IEnumerable<Step> steps, bool useKeys) =>
        steps.SelectMany(step => step.Faults.Select(kind => new Fault(kind, useKeys ? step.IdWithKey : step.Id)));

    private static List<Fault> Sort(IEnumerable<Fault> faults) =>
        [.. faults.OrderBy(fault => fault.Kind).ThenBy(fault => fault.Step, StringComparer.Ordinal)];

    /// <summary>The <c>NewId()</c> of a keyed request can be equal in two runs, and differ on the next day.</summary>
    [GeneratedRegex("([0-9a-fA-F]{4}-?){8}")]
    private static partial Regex Identifier();
}
