using Divvy.Entities;
using Divvy.Programs.Language;

namespace Divvy.Programs.Application;

// The instructions that decide whether and when their bodies run.
internal sealed partial class Execution
{
    /// <summary>The result of <see cref="Op.Within"/> if its time was up. Otherwise it is <see cref="InTime"/>.</summary>
    public const string TimedOut = "timed out";

    private const string InTime = "in time";
    private const int ParallelBranches = 2;

    private static bool IsExpected(Exception failure) => failure is EntityException or DeclinedException or InvalidDataException;

    private static async Task IgnoreFailureAsync(Task task) =>
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private static async IAsyncEnumerable<Task<int>> EachWithWhenAny(List<Task<int>> tasks)
    {
        while (tasks.Count > 0)
        {
            var ended = await Task.WhenAny(tasks);
            tasks.Remove(ended);
            yield return ended;
        }
    }

    private List<Task> Fork(string path, Instruction one, Branch branch) =>
        [.. Instruction.Unroll(path, one.Body).Select(inner => ExecuteAsync(inner.Path, inner.Instruction, branch with { }))];

    private async Task TryAsync(string path, Instruction one, Branch branch)
    {
        try
        {
            await RunBlockAsync(path, one.Body, branch);
        }
        catch (Exception failure) when (IsExpected(failure))
        {
            branch.Input += " try=failed";
        }
    }

    private async Task CompensateAsync(string path, Instruction one, Branch branch)
    {
        var block = Instruction.Unroll(path, one.Body).ToList();
        try
        {
            foreach (var (innerPath, inner) in block.SkipLast(1))
                await ExecuteAsync(innerPath, inner, branch);
        }
        catch (Exception failure) when (IsExpected(failure))
        {
            await ExecuteAsync(block[^1].Path, block[^1].Instruction, branch);
            throw;
        }
    }

    private async Task IfAsync(string path, Instruction one, Branch branch)
    {
        if (await own(path, new(Op.Value)) == $"{one.Number}")
            await RunBlockAsync(path, one.Body, branch);
    }

    private async Task RaceAsync(string path, Instruction one, Branch branch)
    {
        var branches = Fork(path, one, branch).Select(NumberAsync).ToList();
        List<int> order = [];
        await foreach (var ended in one.Number > 0 ? Task.WhenEach(branches) : EachWithWhenAny([.. branches]))
        {
            if (ended.IsCompletedSuccessfully)
                order.Add(await ended);
        }

        await Task.WhenAll(branches);
        branch.Input += $" race={string.Join(',', order)}";

        static async Task<int> NumberAsync(Task task, int number)
        {
            await task;
            return number;
        }
    }

    private Task ParallelAsync(string path, Instruction one, Branch branch) => Parallel.ForEachAsync(
        Instruction.Unroll(path, one.Body),
        new ParallelOptions { MaxDegreeOfParallelism = ParallelBranches },
        async (inner, _) => await ExecuteAsync(inner.Path, inner.Instruction, branch with { IsOnPool = true }));

    private async Task WithinAsync(string path, Instruction one, Branch branch)
    {
        var inner = branch with { };
        var body = RunBlockAsync(path, one.Body, inner);
        try
        {
            await IgnoreFailureAsync(body).WaitAsync(one.Duration, host.Time);
        }
        catch (TimeoutException)
        {
            Observe(new(path, one.Op, one.Name, TimedOut));
            throw new InvalidDataException($"#{Id} has stopped waiting");
        }

        Observe(new(path, one.Op, one.Name, InTime));
        await body;
        branch.Input = inner.Input;
    }
}
