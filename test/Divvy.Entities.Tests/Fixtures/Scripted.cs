namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity whose method is the code that a test has registered under a name.</summary>
public sealed class Scripted(Programs programs, EntityClient entities) : Entity<List<string>>
{
    public async Task<string> Run(string program, CancellationToken cancellationToken)
    {
        var result = await programs[program](new(entities, TurnId, DueAt, () => Now, cancellationToken));
        State.Add(result);
        return result;
    }

    public void RunIn(TimeSpan delay, string program) => Schedule<Scripted>("timer", delay).Run(program);

    public void RunNowWithHandler(string program) => Schedule<Scripted>("timer", TimeSpan.Zero).OnFailure(Failed).Run(program);

    public void Failed(FinalFailure failure) => State.Add(failure.Message);

    public void RunEvery(TimeSpan interval, string program) =>
        Schedule<Scripted>("timer", Recurrence.Every(interval, MissedOccurrences.FireAll)).Run(program);

    public void RunDailyInTokyo(string program) => Schedule<Scripted>("timer", Recurrence.Cron("0 0 * * *", "Asia/Tokyo")).Run(program);

    public void Cancel() => CancelTimer("timer");

    public void Tell(string to, string program) => Send<Scripted>(to).Run(program);

    [ReadOnly]
    public List<string> Results() => State;
}

/// <summary>What a program knows of its turn.</summary>
public sealed record Run(EntityClient Entities, Guid TurnId, DateTimeOffset? DueAt, Func<DateTimeOffset> Now, CancellationToken Token)
{
    public EntityRef<Probe> this[string key] => Entities.Get<Probe>(key);
}

public sealed class Programs : System.Collections.Concurrent.ConcurrentDictionary<string, Func<Run, Task<string>>>;
