namespace Divvy.Soak.Nodes;

/// <summary>A period without load, in which every retention passes. What is stored afterwards stays for good.</summary>
internal static class Rest
{
    /// <summary>An entity that expires leaves marks, which expire in turn. So the date moves several times.</summary>
    private const int Steps = 3;

    private static readonly TimeSpan beyondLongestRetention = TimeSpan.FromDays(10);
    private static readonly TimeSpan sweep = TimeSpan.FromSeconds(30);

    /// <summary>Once a minute, nodes compact what is older than a minute.</summary>
    private static readonly TimeSpan compaction = TimeSpan.FromSeconds(150);

    public static async Task WaitAsync(NodeClock clock, CancellationToken cancellationToken)
    {
        for (var step = 0; step < Steps; step++)
        {
            clock.Advance(beyondLongestRetention);
            await Task.Delay(sweep, cancellationToken);
        }

        await Task.Delay(compaction, cancellationToken);
    }

    /// <summary>Counts the values that are left by their kind, with an example of each.</summary>
    public static async Task<IEnumerable<string>> DescribeValuesAsync(ProcessCluster cluster)
    {
        var values = await cluster.ExportAsync();
        var kinds = values.GroupBy(value => string.Join('/', value.Name.Split('/').Take(2)));
        return kinds.Select(kind => $"  {kind.Count()} left, such as \"{kind.First().Name}\" of {kind.First().Key}");
    }
}
