using System.Collections.Concurrent;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Random code for an endpoint or a turn, with a point after each step at which a test can crash it.</summary>
internal sealed class GeneratedProgram
{
    private readonly Step[] steps;
    private readonly ConcurrentDictionary<string, bool> targets = [];
    private readonly ConcurrentDictionary<string, int> runs = [];

    public GeneratedProgram(int seed)
    {
        var random = new Random(seed);
        // Half of the programs follow the rules, and so must always finish.
        var kinds = Enum.GetValues<Kind>().Where(kind => seed % 2 == 0 || kind < Kind.RandomId).ToArray();
        steps = [.. Enumerable.Range(0, random.Next(2, 7)).Select(_ => new Step(random.GetItems(kinds, 1)[0], $"{random.Next(2)}"))];
    }

    private enum Kind
    {
        Read,
        Write,
        NewId,
        ParallelWrites,
        CaughtFailure,
        BranchOnResult,
        ThrowOnce,
        ThrowOnResult,
        RandomId,
        BranchOnRun,
    }

    public int Length => steps.Length;

    /// <summary>Whether each run makes the same calls if it gets the same results.</summary>
    public bool IsDeterministic => steps.All(step => step.Kind < Kind.RandomId);

    /// <summary>Whether it can end with an exception however often it is repeated.</summary>
    public bool CanFail => steps.Any(step => step.Kind == Kind.ThrowOnResult);

    /// <summary>Runs the program, and returns the caller and the marks of the writes that it has made.</summary>
    /// <param name="entities">The client.</param>
    /// <param name="trial">Separates the entities of this trial from those of others.</param>
    /// <param name="caller">Begins each mark.</param>
    /// <param name="afterStep">Called with the number of each step that has ended.</param>
    public async Task<string> RunAsync(EntityClient entities, string trial, string caller, Func<int, Task> afterStep)
    {
        var run = runs.AddOrUpdate($"{trial}/{caller}", 1, (_, count) => count + 1);
        var marks = new List<string> { caller };
        var result = 0;
        var skips = false;
        foreach (var (index, (kind, key)) in steps.Index())
        {
            var mark = $"{caller}.{index}";
            var throws = (kind == Kind.ThrowOnce && run == 1) || (kind == Kind.ThrowOnResult && result % 2 == 1);
            if (throws && !skips)
                throw new FormatException($"Step {index} throws.");
            result = (skips ? Kind.ThrowOnce : kind) switch
            {
                Kind.Read => (await Target(key).ItemsAsync()).Count,
                Kind.Write => await WriteAsync(key, mark),
                Kind.NewId => await WriteAsync($"{entities.NewId()}", mark),
                Kind.RandomId => await WriteAsync($"{Guid.NewGuid()}", mark),
                Kind.ParallelWrites => (await Task.WhenAll(WriteAsync("0", $"{mark}a"), WriteAsync(key, $"{mark}b"))).Sum(),
                Kind.CaughtFailure => await CatchAsync(Target(key).DoAllAndThrowAsync()),
                _ => result,
            };
            skips = (kind == Kind.BranchOnResult && result % 2 == 1) || (kind == Kind.BranchOnRun && run % 2 == 0);
            await afterStep(index);
        }

        return string.Join(' ', marks);

        EntityRef<Probe> Target(string key)
        {
            targets[$"{trial}/{key}"] = true;
            return entities.Get<Probe>($"{trial}/{key}");
        }

        Task<int> WriteAsync(string key, string mark)
        {
            marks.Add(mark);
            return Target(key).AppendAsync(mark);
        }
    }

    /// <summary>The marks that a caller's runs have stored, in any entity.</summary>
    public async Task<List<string>> EffectsAsync(World world, string trial, string caller)
    {
        var items = await Task.WhenAll(targets.Keys.Where(key => key.StartsWith($"{trial}/", StringComparison.Ordinal)).Select(key => world[key].ItemsAsync()));
        return [.. items.SelectMany(marks => marks).Where(mark => mark.StartsWith(caller, StringComparison.Ordinal))];
    }

    public override string ToString() => string.Join(", ", steps.Select(step => $"{step.Kind} {step.Key}"));

    private static async Task<int> CatchAsync(Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.IsFaulted ? 1 : 0;
    }

    private sealed record Step(Kind Kind, string Key);
}
