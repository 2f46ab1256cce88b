namespace Divvy.Cli.Tests;

/// <summary>Waits for what real processes announce in no line.</summary>
internal static class Eventually
{
    public static async Task HoldsAsync(Func<Task<bool>> holds, Func<string> why)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await holds() && await timer.WaitForNextTickAsync())
            limit.IsCancellationRequested.ShouldBeFalse(why());
    }
}
