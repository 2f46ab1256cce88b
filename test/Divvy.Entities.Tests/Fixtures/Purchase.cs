namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity that is deleted while its work is unfinished. Its handlers tell the clerk "log" what they see.</summary>
public sealed class Purchase : Entity<int>
{
    private EntityList<int> Lines => GetList<int>("lines");

    public async Task Create(int total)
    {
        State = total;
        await Lines.AddAsync(total);
        Schedule<Purchase>("t", TimeSpan.FromDays(1000)).Delete();
    }

    public Guid Charge(string step) => Run<Outside>().Work(step).Then(Ended, Ended).Id;

    /// <summary>Enough other messages make the turn store bundles.</summary>
    public void Tell(string step, int others = 0)
    {
        for (; others > 0; others--)
            Send<Clerk>("others").Clear();
        Send<Clerk>("to").OnFailure(Ended).Try(step);
    }

    public async Task Ended([Microsoft.AspNetCore.Mvc.FromServices] Script script)
    {
        await script.RunAsync("handler", default);
        Send<Clerk>("log").Note($"{State} {await Lines.CountAsync()} {GetTimers().Count} {HandledEffectId}".TrimEnd());
        await Create(-1);
        Send<Purchase>(Key).Create(-2);
    }

    public void PayAndDelete(string step)
    {
        Send<Clerk>("to").OnFailure(Refund).Try(step);
        DeleteEntity();
    }

    public void ChargeAndDelete(string step)
    {
        Run<Outside>().Brief(step).OnFailure(Refund);
        DeleteEntity();
    }

    public async Task Refund(FinalFailure failure, string step, [Microsoft.AspNetCore.Mvc.FromServices] Script script)
    {
        await script.RunAsync("refund", default);
        State++;
        if (script.Steps.ContainsKey("forwards"))
            Send<Clerk>("log").Note(step);
    }

    public void Delete() => DeleteEntity();

    [ReadOnly]
    public async Task<string> Show() => $"{State} {await Lines.CountAsync()} {GetTimers().Count}";
}

[ExpiresAfter("40d")]
public sealed class Subscriber(Script script) : Entity<List<string>>
{
    public void Start(bool isCharged)
    {
        Schedule<Subscriber>("bill", Recurrence.Cron("0 0 1 * *", "Asia/Tokyo")).Bill(isCharged);
        State.Add($"{GetTimers()[0].DueAt:dd HH zzz}");
    }

    public async Task Bill(bool isCharged)
    {
        await script.RunAsync("bill", default);
        State.Add($"{DueAt:dd HH zzz}");
        if (isCharged)
            Run<Outside>().Work("charge");
    }

    [ReadOnly]
    public List<string> Bills() => State;
}
