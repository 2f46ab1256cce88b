using System.Collections.Concurrent;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Effects that run the steps of the <see cref="Script"/>.</summary>
public sealed class Outside(Script script, Attempts attempts) : Effect
{
    [RetryPolicy(For = "2d", Final = [typeof(ArgumentException)])]
    [Throws<DeclinedException>]
    public async Task<string> Work(string step, CancellationToken cancellationToken)
    {
        attempts.Enqueue((step, Id, Attempt, EntityKey));
        await script.RunAsync(step, cancellationToken);
        return $"{step} done";
    }

    [RetryPolicy(Attempts = 2)]
    public Task Brief(string step, CancellationToken cancellationToken) => script.RunAsync(step, cancellationToken);

    public string Large(int length) => new('x', length);

    public object Unserializable() => typeof(string);
}

/// <summary>An ordered effect.</summary>
public sealed class Feed(Script script) : Effect
{
    public Task Publish(string step, CancellationToken cancellationToken) => script.RunAsync(step, cancellationToken);
}

public sealed class Attempts : ConcurrentQueue<(string Step, Guid Id, int Number, string Key)>;

public class DeclinedException(string reason, int code) : Exception($"Declined: {reason}")
{
    public string Reason { get; } = reason;

    public int Code { get; } = code;

    public List<string>? Hints { get; init; }
}
