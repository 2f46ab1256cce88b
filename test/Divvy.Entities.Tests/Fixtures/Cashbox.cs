namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity for the tests of keys at entities and of waits.</summary>
[ExpiresAfter("1d")]
public sealed class Cashbox(Script script, EntityClient entities) : Entity<CashboxState>
{
    public async Task<long> Add(long amount, CancellationToken cancellationToken)
    {
        await script.RunAsync($"add {amount}", cancellationToken);
        State.Sum += amount;
        return State.Sum;
    }

    public long Fill(long amount) => State.Sum += amount;

    public bool TryTake(long amount)
    {
        if (State.Sum < amount)
            return false;
        State.Sum -= amount;
        return true;
    }

    public string Echo(string text) => text;

    public async Task<Guid?> Identify(bool withId)
    {
        State.Sum++;
        var id = withId ? TurnId : default(Guid?);
        await script.RunAsync($"identified {id}", default);
        return id;
    }

    public void Close(string outcome) => State.Outcome = outcome;

    public void CloseIn(TimeSpan delay) => Schedule<Cashbox>("close", delay).Close("timer");

    public async Task Mark(string name) => await GetDictionary<string, int>("marks").SetAsync(name, 1);

    public long Remove()
    {
        var sum = State.Sum;
        DeleteEntity();
        return sum;
    }

    public Task<string?> WaitFor(string other) => entities.Get<Cashbox>(other).WaitForOutcomeAsync(TimeSpan.FromSeconds(1));

    [ReadOnly]
    public long Sum() => State.Sum;

    [Awaitable]
    public async Task<string?> Outcome()
    {
        await script.RunAsync("outcome", default);
        return State.Outcome;
    }

    [Awaitable]
    public long? Reached(long least, bool doubled = false) => State.Sum >= least ? State.Sum * (doubled ? 2 : 1) : null;

    [Awaitable]
    public async Task<bool?> Marked(string name) => await GetDictionary<string, int>("marks").ContainsKeyAsync(name) ? true : null;

    [Awaitable]
    public async Task<bool?> Emptied()
    {
        await script.RunAsync("emptied", default);
        return State.Sum == 0 ? true : null;
    }

    [Awaitable]
    public string? User() => State.Outcome is null ? null : CallContext.User;
}

public sealed class CashboxState
{
    public long Sum { get; set; }

    public string? Outcome { get; set; }
}
