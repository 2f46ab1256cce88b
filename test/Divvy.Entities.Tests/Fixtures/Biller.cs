namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity whose methods decide by its state, and change a <see cref="Probe"/> with the key "wallet".</summary>
public sealed class Biller(Script script, EntityClient entities) : Entity<List<string>>
{
    public async Task Pay(string padding, CancellationToken cancellationToken)
    {
        if (State.Contains("paid"))
            return;
        await entities.Get<Probe>("wallet").AppendAsync("pay", CancellationToken.None);
        await script.RunAsync("paid", cancellationToken);
        State.Add("paid");
    }

    public void StartRenewing() => Schedule<Biller>("timer", TimeSpan.Zero).PayAndRenew();

    public async Task PayAndRenew()
    {
        await Pay("", default);
        Schedule<Biller>("timer", TimeSpan.FromDays(1)).PayAndRenew();
    }

    public void Order(string to) => Send<Biller>(to).Pay("");

    public void PayIn(TimeSpan delay, bool hasHandler) => WithHandler(Schedule<Biller>("timer", delay), hasHandler).Pay("");

    public void PayEvery(TimeSpan interval, MissedOccurrences missed) => Schedule<Biller>("timer", Recurrence.Every(interval, missed)).Pay("");

    public void Subscribe(string plan, int hours) => Schedule<Biller>("timer", Hourly(hours)).Bill(plan, 0);

    public void SubscribeWithRenewal(string plan) => Schedule<Biller>("timer", Hourly(1)).Bill(plan, 1);

    /// <summary>Runs while occurrences become due, and then sets the timer.</summary>
    public async Task SubscribeSlowly(string plan, int hours)
    {
        await script.RunAsync("subscribing", default);
        if (hours > 0)
            Subscribe(plan, hours);
        else
            Schedule<Biller>("timer", TimeSpan.FromHours(1)).Bill(plan, 0);
    }

    [Throws<FormatException>]
    public Task PayUnlessClosed() => State.Contains("closed") ? throw new FormatException() : Pay("", default);

    public void Bill(string plan, int renewal)
    {
        State.Add(renewal == 0 ? plan : $"{plan} {renewal}");
        if (script.Steps.ContainsKey(plan))
            script.RunAsync(plan, default).Wait();
        if (plan == "last")
            CancelTimer("timer");
        if (renewal > 0)
            Schedule<Biller>("timer", Hourly(1)).Bill(plan, renewal + 1);
    }

    public void Cancel() => CancelTimer("timer");

    public void Delete() => DeleteEntity();

    public void Failed(FinalFailure failure) => Send<Probe>("told").Append($"{failure.IsCancelled} {failure.MayHaveRun}");

    public void Add(string item) => State.Add(item);

    public bool TryTake(string item) => State.Remove(item);

    public Guid ShowId() => TurnId;

    public void Note(Dictionary<string, int> items, HashSet<string> names) => State.Add($"{items.Count} {names.Count}");

    [ReadOnly]
    public List<string> Items() => State;

    private static Recurrence Hourly(int hours) => Recurrence.Every(TimeSpan.FromHours(hours), MissedOccurrences.FireAll);

    private EntitySender<Biller> WithHandler(EntitySender<Biller> sender, bool hasHandler) => hasHandler ? sender.OnFailure(Failed) : sender;
}
