namespace Divvy.Simulation.Ledgers;

/// <summary>An HTTP request with an idempotency key, which makes a note in a ledger.</summary>
/// <param name="User">Its caller.</param>
/// <param name="IdempotencyKey">Another caller can use the same one.</param>
/// <param name="Ledger">The ledger's key.</param>
/// <param name="Operation">Identifies it for the checkers.</param>
internal sealed record LedgerRequest(string User, int IdempotencyKey, string Ledger, int Operation);
