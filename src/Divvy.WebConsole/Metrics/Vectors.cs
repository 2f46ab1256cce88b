namespace Divvy.WebConsole.Metrics;

/// <summary>PromQL's operations on sets of samples. Pure.</summary>
internal static class Vectors
{
    private const string Bound = "le";

    /// <summary>A counter that is new, or has fallen, has begun at zero; a member that is new has no past.</summary>
    public static IEnumerable<Sample> Increase(Scrape before, string metric, IEnumerable<Sample> now)
    {
        var old = before.ByKey(metric);
        return from sample in now
               where before.Members.Contains(sample[Sample.Member])
               let was = old.GetValueOrDefault(sample.Key)
               select sample with { Value = sample.Value < was ? sample.Value : sample.Value - was };
    }

    public static IEnumerable<Sample> Scale(IEnumerable<Sample> samples, double factor) =>
        samples.Select(sample => sample with { Value = sample.Value * factor });

    public static IEnumerable<Sample> Minus(IEnumerable<Sample> left, IEnumerable<Sample> right) =>
        left.Join(right, one => one.Key, one => one.Key, (one, other) => one with { Value = one.Value - other.Value });

    public static IEnumerable<Sample> Or(IReadOnlyList<Sample> left, IEnumerable<Sample> right, string[]? on)
    {
        var present = left.Select(KeyOf).ToHashSet();
        return left.Concat(right.Where(sample => !present.Contains(KeyOf(sample))));

        string KeyOf(Sample sample) => (on is null ? sample : sample.Keep(on)).Key;
    }

    public static IEnumerable<Sample> Fold(
        IEnumerable<Sample> samples, string[] by, Func<IEnumerable<double>, double> fold) =>
        samples.GroupBy(sample => string.Join('\n', by.Select(label => sample[label])))
            .Select(group => group.First().Keep(by) with { Value = fold(group.Select(sample => sample.Value)) });

    /// <summary>Linear within the bucket, as Prometheus has it; a histogram without observations has none.</summary>
    public static IEnumerable<Sample> Quantile(double quantile, IEnumerable<Sample> buckets)
    {
        foreach (var group in buckets.GroupBy(bucket => string.Join('\n', bucket.Labels.Remove(Bound))))
        {
            var sorted = group.Select(one => (Top: Scrape.ToNumber(one[Bound]), Count: one.Value)).Order().ToList();
            var rank = quantile * sorted[^1].Count;
            if (!(rank > 0))
                continue;
            var index = sorted.FindIndex(bucket => bucket.Count >= rank);
            var ((top, count), (bottom, below)) = (sorted[index], index == 0 ? (0, 0) : sorted[index - 1]);
            yield return new Sample(
                group.First().Labels.Remove(Bound),
                double.IsInfinity(top) ? bottom : bottom + ((top - bottom) * (rank - below) / (count - below)));
        }
    }
}
