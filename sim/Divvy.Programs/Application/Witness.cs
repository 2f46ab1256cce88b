using Divvy.Entities;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>Keeps the numbers of committed turns, and when it has learned of each, for the interpreter with the same key,
/// whose state may be deleted. It is an entity, so that a restore takes back its notes together with their turns.</summary>
public sealed class Witness : Entity<Dictionary<long, DateTimeOffset>>
{
    [RetryPolicy(Attempts = int.MaxValue, MaxDelay = "2s")]
    public void Note(long run) => State[run] = Now;

    /// <summary>Never runs, because its argument cannot be read.</summary>
    [RetryPolicy(Attempts = 1)]
    public void Misread(Job job, Unreadable argument) => throw new NotSupportedException($"{Key} has read {argument} for {job.Path}.");

    public void Erase() => DeleteEntity();
}
