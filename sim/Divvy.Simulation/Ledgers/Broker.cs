using Divvy.Entities;

namespace Divvy.Simulation.Ledgers;

/// <summary>An ordered effect.</summary>
internal sealed class Broker(LedgerProcess process) : Effect
{
    [RetryPolicy(Attempts = 1000, FirstDelay = "100ms", MaxDelay = "1s")]
    public async Task Announce(int number)
    {
        await process.DelayAsync(number % 3 * 20);
        if (process.IsFlaky(0.1))
            throw new IOException("The broker fails.");
        process.Book.Outside.Announced(EntityKey, number);
    }
}
