using System.Net;
using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>Its state lists every outcome that it has got, so a second one shows.</summary>
public sealed class Order : Entity<OrderState>
{
    public void Checkout() => Run<Payments>().Charge().Then(Paid, Declined);

    public void Paid(Guid charge) => State = State with { Status = $"{State.Status}paid", Charge = charge };

    public void Declined(FinalFailure failure)
    {
        State = State with { Status = $"{State.Status}declined", Charge = failure.EffectId };
        if (failure.MayHaveRun)
            Run<Payments>().Refund(failure.EffectId).Then(Refunded);
    }

    public void Refunded() => State = State with { Status = $"{State.Status}, refunded" };

    [ReadOnly]
    public OrderState Show() => State;
}

public sealed record OrderState
{
    public string Status { get; init; } = "";

    public Guid Charge { get; init; }
}

public sealed class Payments(HttpClient provider) : Effect
{
    [RetryPolicy(Attempts = 4)]
    [Throws<DeclinedException>]
    public async Task<Guid> Charge(CancellationToken token)
    {
        using var response = await provider.PutAsync($"/{EntityKey}/{Id}", null, token);
        if (response.StatusCode == HttpStatusCode.PaymentRequired)
            throw new DeclinedException();
        response.EnsureSuccessStatusCode();
        return Id;
    }

    [RetryPolicy(MaxDelay = "4s")]
    public async Task Refund(Guid charge, CancellationToken token)
    {
        using var response = await provider.DeleteAsync($"/{EntityKey}/{charge}", token);
        response.EnsureSuccessStatusCode();
    }
}

public sealed class DeclinedException : Exception;

public sealed class Item : Entity<ItemState>
{
    public void Set(long value) => State = new() { Value = value, ChangedAt = Now };

    public void Delete() => ClearState();

    [ReadOnly]
    public long Read() => State.Value;
}

public sealed record ItemState
{
    public long Value { get; init; }

    public DateTimeOffset ChangedAt { get; init; }
}

/// <summary>Counts the jobs that have ended.</summary>
public sealed class Worker : Entity<Worker.Counts>
{
    public void Start(int seconds) => Run<Jobs>().Work(seconds).Then(Ended);

    public void Ended() => State.Jobs++;

    public void Touch() => State.Calls++;

    [ReadOnly]
    public int Count() => State.Jobs;

    public sealed class Counts
    {
        public int Jobs { get; set; }

        public int Calls { get; set; }
    }
}

public sealed class Jobs : Effect
{
    private static int running;

    public static int Running => running;

    public async Task Work(int seconds, CancellationToken token)
    {
        Interlocked.Increment(ref running);
        try
        {
            await Task.Delay(TimeSpan.FromSeconds(seconds), token);
        }
        finally
        {
            Interlocked.Decrement(ref running);
        }
    }
}

public sealed class Tables(DbContextOptions<Tables> options) : DbContext(options)
{
    public DbSet<OrderRow> Orders => Set<OrderRow>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddProjectionVersions();
}

public sealed class OrderRow
{
    public required string Id { get; init; }

    public required string Status { get; set; }
}
