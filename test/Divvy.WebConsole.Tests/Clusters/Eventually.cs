namespace Divvy.WebConsole.Tests.Clusters;

internal static class Eventually
{
    /// <summary>Enough for a starved machine; <c>DIVVY_TEST_PATIENCE</c> (seconds) has a failure show sooner.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(
        int.TryParse(Environment.GetEnvironmentVariable("DIVVY_TEST_PATIENCE"), out var seconds) ? seconds : 120);

    /// <summary>Checks until the check passes; in the end its own failure says what is missing.</summary>
    public static async Task HoldsAsync(Func<Task> check)
    {
        using var late = new CancellationTokenSource(Patience);
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            try
            {
                await check();
                return;
            }
            catch (ShouldAssertException) when (!late.IsCancellationRequested)
            {
                await again.WaitForNextTickAsync();
            }
        }
    }
}
