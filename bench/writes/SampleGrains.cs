// The entities of samples/Entities as grains, to compare their lengths. They are compiled, and not run.
using Orleans.Concurrency;
using Orleans.Streams;

namespace SampleGrains;

// Bank. A crash between the two steps loses the money; transactions would need more.
public interface IAccount : IGrainWithStringKey
{
    Task<decimal> Deposit(decimal amount);
    Task Transfer(string to, decimal amount);
    [ReadOnly] Task<decimal> Balance();
}

public sealed class Account : Grain<decimal>, IAccount
{
    public async Task<decimal> Deposit(decimal amount)
    {
        State += amount > 0 ? amount : throw new ArgumentException("The amount must be positive.");
        await WriteStateAsync();
        return State;
    }

    public async Task Transfer(string to, decimal amount)
    {
        if (amount <= 0 || State < amount)
            throw new InvalidOperationException($"Cannot transfer {amount} of {State}.");
        State -= amount;
        await WriteStateAsync();
        await GrainFactory.GetGrain<IAccount>(to).Deposit(amount);
    }

    public Task<decimal> Balance() => Task.FromResult(State);
}

// Cart.
public interface ICart : IGrainWithStringKey
{
    Task Add(string item, int count = 1);
    [ReadOnly] Task<Dictionary<string, int>> Items();
}

public sealed class Cart : Grain<Dictionary<string, int>>, ICart, IRemindable
{
    public async Task Add(string item, int count = 1)
    {
        State[item] = State.GetValueOrDefault(item) + count;
        await WriteStateAsync();
        await this.RegisterOrUpdateReminder("abandoned", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        await ClearStateAsync();
        await this.UnregisterReminder((await this.GetReminder(reminderName))!);
    }

    public Task<Dictionary<string, int>> Items() => Task.FromResult(State);
}

// Chat.
public interface IRoom : IGrainWithStringKey
{
    Task<int> Say(string user, string text);
}

public sealed class Room : Grain<int>, IRoom
{
    public async Task<int> Say(string user, string text)
    {
        State++;
        await WriteStateAsync();
        await this.GetStreamProvider("chat").GetStream<Line>(this.GetPrimaryKeyString()).OnNextAsync(new(user, text));
        return State;
    }
}

[GenerateSerializer]
public sealed record Line(string User, string Text);

// Tracker.
public interface ITracker : IGrainWithStringKey
{
    Task Report(double latitude, double longitude);
    [ReadOnly] Task<Position> Find();
}

public sealed class Tracker : Grain<Position>, ITracker, IRemindable
{
    public async Task Report(double latitude, double longitude)
    {
        State = new() { Latitude = latitude, Longitude = longitude, IsOnline = true };
        await WriteStateAsync();
        await this.RegisterOrUpdateReminder("silence", TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(5));
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        State.IsOnline = false;
        await WriteStateAsync();
        await this.UnregisterReminder((await this.GetReminder(reminderName))!);
    }

    public Task<Position> Find() => Task.FromResult(State);
}

[GenerateSerializer]
public sealed record Position
{
    [Id(0)] public double Latitude { get; set; }
    [Id(1)] public double Longitude { get; set; }
    [Id(2)] public bool IsOnline { get; set; }
}

// Reminders.
public interface IReminders : IGrainWithStringKey
{
    Task Set(string name, DateTimeOffset at, string text);
    Task Cancel(string name);
}

public sealed class Reminders : Grain<Dictionary<string, string>>, IReminders, IRemindable
{
    public async Task Set(string name, DateTimeOffset at, string text)
    {
        State[name] = text;
        await WriteStateAsync();
        await this.RegisterOrUpdateReminder(name, at - DateTimeOffset.UtcNow, TimeSpan.FromMinutes(1));
    }

    public async Task Cancel(string name)
    {
        if (await this.GetReminder(name) is { } reminder)
            await this.UnregisterReminder(reminder);
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        await GrainFactory.GetGrain<IRoom>(this.GetPrimaryKeyString()).Say("reminder", State[reminderName]);
        await Cancel(reminderName);
    }
}

// Rate limiter.
public interface ILimiter : IGrainWithStringKey
{
    Task<bool> TryEnter();
}

public sealed class Limiter : Grain<List<DateTimeOffset>>, ILimiter
{
    public async Task<bool> TryEnter()
    {
        State.RemoveAll(time => time <= DateTimeOffset.UtcNow.AddMinutes(-1));
        if (State.Count == 10)
            return false;
        State.Add(DateTimeOffset.UtcNow);
        await WriteStateAsync();
        return true;
    }
}

// Leaderboard, and its weekly job, which a startup task must also call.
public interface ILeaderboard : IGrainWithStringKey
{
    Task Submit(string player, long points);
    Task StartJob(TimeSpan untilMonday);
    [ReadOnly] Task<List<Score>> Top();
}

public sealed class Leaderboard : Grain<List<Score>>, ILeaderboard, IRemindable
{
    public Task Submit(string player, long points)
    {
        State = [.. State.Append(new(player, points)).OrderByDescending(one => one.Points).DistinctBy(one => one.Player).Take(10)];
        return WriteStateAsync();
    }

    public Task StartJob(TimeSpan untilMonday) => this.RegisterOrUpdateReminder("weekly", untilMonday, TimeSpan.FromDays(7));

    public Task ReceiveReminder(string reminderName, TickStatus status) => ClearStateAsync();

    public Task<List<Score>> Top() => Task.FromResult(State);
}

[GenerateSerializer]
public sealed record Score(string Player, long Points);
