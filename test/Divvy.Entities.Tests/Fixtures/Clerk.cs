namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity that starts effects and messages, and notes their outcomes.</summary>
public sealed class Clerk(Script script, EntityClient entities) : Entity<List<string>>
{
    public Guid Start(string step, bool fails = false)
    {
        var id = Run<Outside>().Work(step).Then(Done, Failed).Id;
        return fails ? throw new FormatException() : id;
    }

    public void StartMany(string step, int count)
    {
        for (; count > 0; count--)
            Run<Outside>().Work(step).Then(Done);
    }

    public Guid StartBrief(string step) => Run<Outside>().Brief(step).OnFailure(Failed).Id;

    public void StartUnhandled(string step) => Run<Outside>().Brief(step).Then(Note);

    public void StartLarge(int length) => Run<Outside>().Large(length).Then(Note, Lost);

    public void StartUnserializable() => Run<Outside>().Unserializable().Then(Take, Lost);

    /// <summary>The compiler cannot check a handler in a variable.</summary>
    public void StartWith(bool isLambda)
    {
        Delegate handler = isLambda ? () => State : Notes;
        Run<Outside>().Work("x").Then(handler);
    }

    public void Publish(params string[] steps) => Array.ForEach(steps, step => Run<Feed>().Publish(step).Then(Note));

    public void Cancel(Guid id) => CancelEffect(id);

    public void CancelAll(Guid[] ids) => Array.ForEach(ids, CancelEffect);

    public void StartAndCancel(string step) => CancelEffect(Start(step));

    public async Task Done(string result, string step)
    {
        State.Add(result);
        await script.RunAsync($"handler of {step}", default);
    }

    public void Failed(FinalFailure failure, string step)
    {
        var declined = failure.As<DeclinedException>();
        var cause = failure.IsCancelled ? "cancelled" : declined is null ? failure.ExceptionType ?? failure.Message : $"code {declined.Code}";
        State.Add($"{step} failed: {cause}, {failure.Attempts} attempts, may have run: {failure.MayHaveRun}");
    }

    public void Lost() => State.Add("lost");

    public void Take(object result) => State.Add($"{result}");

    public void Note(string text) => State.Add(text);

    public void Tell(string to, string step) => Send<Clerk>(to).OnFailure(Failed).Try(step);

    public void Remind(string step) => Schedule<Clerk>("t", Recurrence.Every(TimeSpan.FromDays(1))).OnFailure(Failed).Try(step);

    [RetryPolicy(For = "1h", FirstDelay = "10m", MaxDelay = "10m", Final = [typeof(ArgumentException)])]
    [Throws<DeclinedException>]
    public async Task Try(string step)
    {
        if (step.StartsWith("call", StringComparison.Ordinal))
            await entities.Get<Clerk>("third").NoteAsync(step);
        await script.RunAsync(step, default);
        State.Add(step);
    }

    public Task Relay(string to, string step) => entities.Get<Clerk>(to).TryAsync(step);

    public void Clear() => ClearState();

    [ReadOnly]
    public List<string> Notes() => State;
}
