namespace Divvy.Node.Tests;

/// <summary>Waits in real time, far longer than anything takes.</summary>
internal static class Patience
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static Task UntilAsync(Func<bool> holds, string what) => UntilAsync(() => Task.FromResult(holds()), what);

    public static async Task UntilAsync(Func<Task<bool>> holds, string what)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!await holds() && await timer.WaitForNextTickAsync())
            limit.IsCancellationRequested.ShouldBeFalse($"waited in vain until {what}");
    }
}
