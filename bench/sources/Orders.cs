using System.Globalization;

namespace Sources;

public static class Orders
{
    public const int Customers = 1000;

    /// <summary>An order's amount is its number.</summary>
    public static string KeyOf(long number) => $"{"ab"[(int)(number % 2)]}-{number % Customers}";
}

public sealed class Totals : Entity<Total>
{
    public void Add(long amount) => State = new(State.Count + 1, State.Sum + amount, amount, State.OutOfOrder + (amount < State.Last ? 1 : 0));

    [ReadOnly]
    public Total Read() => State;
}

public readonly record struct Total(long Count, long Sum, long Last, long OutOfOrder);

/// <summary>Four partitions of orders, by customer. The length of the file <c>end</c> says how many thousands each has.</summary>
public sealed class MemorySource : IRecordSource<long>
{
    private const int Partitions = 4;

    private static long End => 1000 * new FileInfo("end").Length;

    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>(["0", "1", "2", "3"]);

    public Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken) => Task.FromResult(new PartitionInfo(0, End));

    public async Task ReadAsync(string partition, long offset, IRecordSink<long> sink, CancellationToken cancellationToken)
    {
        var index = int.Parse(partition, CultureInfo.InvariantCulture);
        while (true)
        {
            for (var end = End; offset < end; offset++)
                await sink.WriteAsync(offset, stamp: offset, (offset * Partitions) + index);
            await Task.Delay(20, cancellationToken);
        }
    }
}
