using System.Diagnostics;
using System.Threading.Channels;
using Divvy.Rpc;
using Shouldly;

namespace Divvy.TestKit;

/// <summary>Waits in real time, with a limit, and names what was missing.</summary>
public static class Eventually
{
    /// <summary>Enough for a starved machine. Set <c>DIVVY_TEST_PATIENCE</c> (seconds) to see a failure sooner.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(
        int.TryParse(Environment.GetEnvironmentVariable("DIVVY_TEST_PATIENCE"), out var seconds) ? seconds : 120);

    private static readonly TimeSpan MemoryInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(50);

    public static async Task Within(this Task task, string what)
    {
        await task.WaitAsync(Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (task.IsCompleted ? task : throw Missing(what));
    }

    public static async Task<T> Within<T>(this Task<T> task, string what)
    {
        await Within((Task)task, what);
        return await task;
    }

    public static Task<T> Get<T>(ChannelReader<T> reader, string what) => reader.ReadAsync().AsTask().Within(what);

    /// <summary>The exception of a call that must fail.</summary>
    public static Task<RpcException> Failure<T>(ValueTask<T> call, string what) =>
        Should.ThrowAsync<RpcException>(call.AsTask().Within(what), what);

    /// <summary>Polls a state that raises no event.</summary>
    public static Task Until(Func<bool> condition, string what) => Until(condition, () => what);

    /// <summary>The same with a description that is made when the wait fails.</summary>
    public static Task Until(Func<bool> condition, Func<string> what) =>
        PollAsync(() => Task.FromResult(condition()), MemoryInterval, () => Missing(what()));

    /// <summary>Polls less often, because the condition costs a request.</summary>
    public static Task Until(Func<Task<bool>> condition, string what) => Until(condition, () => what);

    public static Task Until(Func<Task<bool>> condition, Func<string> what) =>
        PollAsync(condition, RequestInterval, () => Missing(what()));

    /// <summary>Polls until the assertions pass. If they never do, the last failure says what is missing.</summary>
    public static Task HoldsAsync(Func<Task> check)
    {
        ShouldAssertException? last = null;
        return PollAsync(PassesAsync, RequestInterval, () => new ShouldAssertException(last!.Message, last));

        async Task<bool> PassesAsync()
        {
            try
            {
                await check();
                return true;
            }
            catch (ShouldAssertException failure)
            {
                last = failure;
                return false;
            }
        }
    }

    private static async Task PollAsync(Func<Task<bool>> condition, TimeSpan interval, Func<Exception> failure)
    {
        for (var clock = Stopwatch.StartNew(); !await condition(); await Task.Delay(interval))
        {
            if (clock.Elapsed > Patience)
                throw failure();
        }
    }

    private static TimeoutException Missing(string what) => new($"missing after {Patience.TotalSeconds} s: {what}");
}
