namespace Divvy.Coordination.Admin;

/// <summary>Pauses the timers and messages of a namespace.</summary>
/// <param name="Writes">Whether the application's writes are rejected too.</param>
/// <param name="ForMs">The pause ends after this time, unless it is renewed. Null: it lasts until it is deleted, and
/// replaces an earlier one without an end.</param>
/// <param name="Id">The pause to renew or replace. Null: a new one, which keeps the writes paused if the one that it
/// replaces has paused them.</param>
internal sealed record PauseRequest(bool Writes = false, int? ForMs = null, long? Id = null);
