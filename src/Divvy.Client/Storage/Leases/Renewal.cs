namespace Divvy.Client.Storage.Leases;

/// <summary>What a renewal changes besides the heartbeat.</summary>
/// <param name="Name">The cluster's name.</param>
/// <param name="KnownBeat">A beat that came after acknowledged writes. A row with a lower one is marked with
/// <see cref="LeaseRow.HasLostWrites"/>, and continues from this one. Null: the beat does not change.</param>
/// <param name="HasLostWrites">An owner has noticed a loss.</param>
/// <param name="EndsPause">Clears <see cref="LeaseRow.IsPaused"/>.</param>
internal sealed record Renewal(string Name, long? KnownBeat = null, bool HasLostWrites = false, bool EndsPause = false);
