using Divvy.Entities;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

// The instructions that need the protected members of an entity.
public abstract partial class Interpreter
{
    /// <summary>The zone of cron expressions. It is ahead of UTC by <see cref="ZoneOffset"/> all year.</summary>
    internal const string Zone = "Asia/Tokyo";

    /// <summary>For how many intervals a recurring timer runs its block.</summary>
    private const int Occurrences = 4;

    /// <summary>How many more it can have after the clock was set back.</summary>
    private const int EarlierOccurrences = 40;

    internal static readonly TimeSpan ZoneOffset = TimeSpan.FromHours(9);

    internal static readonly DateTimeOffset DistantDate = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private EntityDictionary<string, Item> Map => GetDictionary<string, Item>("map");

    private EntityList<Item> Queue => GetList<Item>("queue");

    /// <summary>Sets a timer of the derived class, with <see cref="ScheduleOf"/>.</summary>
    private protected abstract void Arm(Instruction one, Job job);

    private protected EntitySender<T> ScheduleOf<T>(Instruction one)
        where T : Interpreter => WithHandler(one, one.Op switch
        {
            Op.After => Schedule<T>(one.Name, one.Duration),
            Op.Distant => Schedule<T>(one.Name, DistantDate),
            Op.Every => Schedule<T>(one.Name, Recurrence.Every(one.Duration)),
            Op.Each => Schedule<T>(one.Name, Recurrence.Every(one.Duration, MissedOccurrences.FireAll)),
            _ => Schedule<T>(one.Name, Recurrence.Cron($"*/{Math.Max(1, one.Duration.Seconds)} * * * * *", Zone, MissedOccurrences.Skip)),
        });

    private async Task<string?> ExecuteAsync(Execution run, string path, Instruction one, string? firingTimer)
    {
        switch (one.Op)
        {
            case Op.Put:
                await Map.SetAsync(one.Name, new(run.Id, new('.', one.Number)));
                return null;
            case Op.Remove:
                return $"{await Map.RemoveAsync(one.Name)}";
            case Op.Append:
                return $"{await Queue.AddAsync(new(run.Id, new('.', one.Number)))}";
            case Op.Take:
                return $"{(await Queue.RemoveFirstAsync())?.Key}";
            case Op.Empty:
                await Map.ClearAsync();
                await Queue.ClearAsync();
                return null;
            case Op.Scan:
                return await ScanAsync();
            case Op.Flush:
                await FlushAsync();
                return null;
            case Op.NewId:
                return $"{NewId()} {TurnId}";
            case Op.Renew:
                return $"{TryRenew(one.Name)}";
            case Op.Time:
                return $"{Now.ToUnixTimeMilliseconds()}";
            case Op.Value:
                return $"{State.Value}";
            case var op when op.IsTimer():
                SetTimer(one, run.WorkOf(path, one), isFiring: one.Name == firingTimer);
                return null;
            case Op.Publish:
                Publish(Job.WorkOf(path, run.Id));
                return $"{LastEvent}";
            case Op.Effect or Op.Ordered:
                State.Effects[one.Name] = StartEffect(one, run.WorkOf(path, one));
                return $"{State.Effects[one.Name]}";
            default:
                Change(one, run.WorkOf(path, one));
                return null;
        }
    }

    private void Change(Instruction one, Job job)
    {
        switch (one.Op)
        {
            case Op.Set:
                State = State with { Value = one.Number };
                break;
            case Op.Clear:
                ClearState();
                break;
            case Op.Delete:
                DeleteEntity();
                break;
            case Op.Send when Expiring.Has(one.Name):
                WithHandler(one, Send<Expiring>(one.Name)).Receive(job);
                break;
            case Op.Send:
                WithHandler(one, Send<Lasting>(one.Name)).Receive(job);
                break;
            case Op.Stray:
                Unreadable.Send(argument => WithHandler(one, Send<Witness>(one.Name)).Misread(job, argument));
                break;
            case Op.Disarm:
                CancelTimer(one.Name);
                State.Timers.Remove(one.Name);
                break;
            case Op.Cancel:
                CancelEffect(State.Effects.GetValueOrDefault(one.Name));
                break;
            default:
                throw new NotSupportedException($"A turn cannot execute '{one}'.");
        }
    }

    private void SetTimer(Instruction one, Job job, bool isFiring)
    {
        TimeSpan? interval = one.Op.IsRecurring() ? one.Duration : null;
        job = job with { Timer = one.Name, Since = Now - (EarlierOccurrences * interval), Until = Now + (Occurrences * interval) };
        Arm(one, job);
        // The occurrence of a replaced timer cannot set that name, and does not learn it. The state must list only timers that are set.
        if (interval is null || isFiring)
            State.Timers.Remove(one.Name);
        else
            State.Timers[one.Name] = new($"{one}", job);
    }

    /// <summary>A timer has the context of the turn that sets it, so only its own tenant can set it again as it is.</summary>
    private bool TryRenew(string name)
    {
        if (!State.Timers.TryGetValue(name, out var timer) || timer.Job.Tenant != CallContext.Tenant)
            return false;
        Arm(BlockParser.Parse(timer.Code)[0], timer.Job);
        return true;
    }

    private EntitySender<T> WithHandler<T>(Instruction one, EntitySender<T> sender)
        where T : Entity => one.Has(Op.OnFailure) ? sender.OnFailure(Failed) : sender;

    private Guid StartEffect(Instruction one, Job job)
    {
        var effect = one.Op == Op.Ordered ? Run<OrderedProvider>().Charge(job) : Run<UnorderedProvider>().Charge(job);
        if (one.Has(Op.OnResult))
            effect.Then(Succeeded);
        if (one.Has(Op.OnFailure))
            effect.OnFailure(Failed);
        return effect.Id;
    }

    /// <summary>The number of items, the dictionary from its first key, and the list from its end.</summary>
    private async Task<string> ScanAsync()
    {
        var count = await Map.CountAsync() + await Queue.CountAsync();
        var entries = await Map.Select(item => $" {item.Key}=#{item.Value.Run}").ToListAsync();
        var queued = await Queue.Reverse().Select(item => $" {item.Key}=#{item.Value.Run}").ToListAsync();
        return $"{count} items{string.Concat(entries)}{string.Concat(queued)}";
    }

    /// <summary>An item of a collection, with the run that has written it.</summary>
    public sealed record Item(long Run, string Padding);
}
