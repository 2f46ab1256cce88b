using Divvy.Entities;

namespace Divvy.Simulation.Ledgers;

/// <summary>A payment provider that is slow, fails before or after it has charged, and declines some operations.</summary>
internal sealed class Provider(LedgerProcess process) : Effect
{
    public const int Attempts = 3;

    /// <summary>Returns the identifier under which it has charged.</summary>
    [RetryPolicy(Attempts = Attempts, FirstDelay = "200ms")]
    [Throws<DeclinedException>]
    public async Task<Guid> Charge(int operation, int waitMs, CancellationToken cancellationToken)
    {
        process.Book.Outside.Charged(EntityKey, operation, Id, Attempt);
        await Task.Delay(TimeSpan.FromMilliseconds(waitMs), process.Node.Process.Clock, cancellationToken);
        if (operation % 7 == 0)
            throw new DeclinedException(operation);
        return operation % 11 == 0 || process.IsFlaky(0.2) ? throw new IOException("The provider fails.") : Id;
    }
}
