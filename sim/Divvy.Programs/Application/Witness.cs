using Divvy.Entities;

namespace Divvy.Programs.Application;

/// <summary>Keeps the numbers of committed turns for the interpreter with the same key, whose state may be deleted. It
/// is an entity, so that a restore takes back its notes together with their turns.</summary>
public sealed class Witness : Entity<List<long>>
{
    [RetryPolicy(Attempts = int.MaxValue, MaxDelay = "2s")]
    public void Note(long run) => State.Add(run);

    public void Erase() => DeleteEntity();
}
