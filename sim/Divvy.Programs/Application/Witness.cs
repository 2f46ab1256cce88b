using Divvy.Entities;

namespace Divvy.Programs.Application;

/// <summary>Keeps the numbers of committed turns, and when it has learned of each, for the interpreter with the same key,
/// whose state may be deleted. It is an entity, so that a restore takes back its notes together with their turns.</summary>
public sealed class Witness : Entity<Dictionary<long, DateTimeOffset>>
{
    [RetryPolicy(Attempts = int.MaxValue, MaxDelay = "2s")]
    public void Note(long run) => State[run] = Now;

    public void Erase() => DeleteEntity();
}
