using Divvy.Programs.Language;

namespace Divvy.Programs.Generation;

/// <summary>Makes a failing script smaller by trying smaller ones. A failure that depends on timing can hide when an
/// unrelated step is removed, so its candidates are also tried with other seeds. The result is small, and not the smallest.</summary>
/// <param name="fails">Whether a script still shows the failure.</param>
/// <param name="maxTries">How many scripts it may try.</param>
public sealed class ScriptShrinker(Func<Script, bool> fails, int maxTries)
{
    private const int FewSteps = 4;
    private const int SeedsForGroup = 40;
    private const int ShiftMs = 250;
    private const int SeedsForRace = 4;

    private readonly HashSet<string> tried = [];
    private Script best = null!;

    /// <summary>With how many seeds a candidate is tried.</summary>
    private int seeds;

    public int Tries => tried.Count;

    /// <param name="script">A script that fails.</param>
    /// <param name="entity">The entity that shows the failure. The programs of its group are tried alone first.</param>
    public Script Shrink(Script script, string entity)
    {
        best = script;
        var ofGroup = best.Steps.Where(step => !Grammar.Programs.Contains(step.Instruction.Op) || Mentions(step, GroupOf(entity))).ToList();
        seeds = 1;
        if (!Try(ofGroup) && entity is not "")
            seeds = Variants(best with { Steps = ofGroup }).Any(TryOnce) ? SeedsForRace : 1;
        ShrinkFully();
        if (best.Steps.Count > FewSteps)
        {
            seeds = SeedsForRace;
            ShrinkFully();
        }

        return best;
    }

    /// <summary>The script with other seeds, and shifted against the periodic work of the nodes.</summary>
    private static IEnumerable<Script> Variants(Script script) => Enumerable.Range(1, SeedsForGroup).Select(number => script with
    {
        Seed = script.Seed + (ulong)number,
        Steps = [.. script.Steps.Select(step => step with { AtMs = step.AtMs + (number * ShiftMs) })],
    });

    private static string GroupOf(string entity) => string.Concat(entity.Skip(1).TakeWhile(char.IsAsciiDigit));

    private static bool Mentions(Step step, string group) => step.Instruction.Flatten().Any(one => one.Op.NamesEntity() && GroupOf(one.Name) == group);

    private static List<T> Replace<T>(IReadOnlyList<T> all, int index, params IEnumerable<T> others) =>
        [.. all.Take(index), .. others, .. all.Skip(index + 1)];

    /// <summary>The instructions that are one change simpler, the largest changes first.</summary>
    private static IEnumerable<Instruction> Simpler(Instruction one)
    {
        if (one.Times > 1)
        {
            yield return one with { Times = 1, Name = one.Name.TrimEnd('*') };
            yield return one with { Times = one.Times * 2 / 3 };
        }

        foreach (var (index, inner) in one.Body.Index())
        {
            yield return one with { Body = Replace(one.Body, index) };
            yield return one with { Body = Replace(one.Body, index, inner.Body) };
        }

        if (one.Op is Op.Keyed or Op.Batch or Op.Record)
            yield return one with { Op = Op.Call, Number = 0 };
        if (one.Op.IsRecurring())
            yield return one with { Op = Op.After };
        if (one.Op == Op.Ordered)
            yield return one with { Op = Op.Effect };
        if (one.Number != 0 && one.Op is not (Op.Keyed or Op.Request))
            yield return one with { Number = 0 };
        foreach (var (index, inner) in one.Body.Index())
        {
            foreach (var simpler in Simpler(inner))
                yield return one with { Body = Replace(one.Body, index, simpler) };
        }
    }

    private void ShrinkFully()
    {
        for (Script? before = null; !ReferenceEquals(before, best);)
        {
            before = best;
            RemoveSteps();
            Improve(() => best.WithOneDefault());
            for (var index = 0; index < best.Steps.Count; index++)
                Improve(() => SimplerSteps(index).Select(step => best with { Steps = Replace(best.Steps, index, step) }));
        }
    }

    private IEnumerable<Step> SimplerSteps(int index)
    {
        var step = best.Steps[index];
        var earliestMs = index == 0 ? 0 : best.Steps[index - 1].AtMs;
        int[] times = [earliestMs, earliestMs + 1000, earliestMs + 5000, step.AtMs / 100 * 100];
        return step.Instruction.Body.Concat(Simpler(step.Instruction))
            .Where(one => Grammar.ErrorOf(one) is null)
            .Select(one => step with { Instruction = one })
            .Concat(times.Where(atMs => atMs >= earliestMs && atMs < step.AtMs).Select(atMs => step with { AtMs = atMs }));
    }

    /// <summary>Removes halves, then quarters, and so on down to single steps.</summary>
    private void RemoveSteps()
    {
        for (var size = Math.Max(1, best.Steps.Count / 2); size >= 1; size /= 2)
        {
            for (var from = 0; from < best.Steps.Count;)
            {
                if (!Try([.. best.Steps.Take(from), .. best.Steps.Skip(from + size)]))
                    from += size;
            }
        }
    }

    private void Improve(Func<IEnumerable<Script>> candidates)
    {
        var hasImproved = true;
        while (hasImproved)
            hasImproved = candidates().Any(Try);
    }

    private bool Try(List<Step> steps) => Try(best with { Steps = steps });

    private bool Try(Script candidate) => Enumerable.Range(0, seeds).Any(offset => TryOnce(candidate with { Seed = candidate.Seed + (ulong)offset }));

    private bool TryOnce(Script candidate)
    {
        if (Tries >= maxTries || !tried.Add($"{candidate}") || !fails(candidate))
            return false;
        best = candidate;
        return true;
    }
}
