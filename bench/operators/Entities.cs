namespace Billing;

/// <summary>It is down while a file named <c>down</c> is in the working directory.</summary>
public sealed class Provider
{
    public void Call()
    {
        if (File.Exists("down"))
            throw new HttpRequestException("The payment provider responded with 503.");
    }
}

public sealed class Account() : Entity<string>(() => "")
{
    public void Fill(string text) => State = $"{text}.";

    public void Bill(int count, int first)
    {
        for (var number = first; number < first + count; number++)
            Send<Invoice>($"{number}").Charge();
    }

    public void Check(bool fails)
    {
        if (fails)
            throw new FormatException($"The account {Key} has no valid address.");
    }
}

public sealed class Invoice(Provider provider) : Entity<int>
{
    [RetryPolicy(Attempts = 1)]
    public void Charge()
    {
        provider.Call();
        State++;
    }

    /// <summary>Changes the state, and starts a message, an effect and a timer.</summary>
    public void Remind()
    {
        State++;
        Send<Invoice>(Key).Notify();
        Run<Mail>().Deliver();
        Schedule<Invoice>("reminder", Recurrence.Every(TimeSpan.FromSeconds(5))).Tick();
    }

    [RetryPolicy(For = "1d")]
    public void Notify() => provider.Call();

    public void Tick()
    {
    }

    [ReadOnly]
    public int Count() => State;
}

public sealed class Mail(Provider provider) : Effect
{
    [RetryPolicy(For = "1d")]
    public void Deliver() => provider.Call();
}

internal sealed class InvoiceTable(Provider provider) : IProjection<int>
{
    public Task ApplyAsync(IReadOnlyList<EntityChange<int>> changes, CancellationToken cancellationToken)
    {
        provider.Call();
        return Task.CompletedTask;
    }
}

internal sealed class EmptyLog(Provider provider) : IRecordSource<string>
{
    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>(["0"]);

    public Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken)
    {
        provider.Call();
        return Task.FromResult(new PartitionInfo(0, 0));
    }

    public Task ReadAsync(string partition, long offset, IRecordSink<string> sink, CancellationToken cancellationToken) =>
        Task.Delay(Timeout.Infinite, cancellationToken);
}

internal sealed class FailingHandler : IShardHandler
{
    public ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken) => throw new IOException("The disk is gone.");
}
