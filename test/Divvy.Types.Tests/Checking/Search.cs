using System.Reflection;
using System.Text.RegularExpressions;
using Divvy.Types.Tests.Generation;

namespace Divvy.Types.Tests.Checking;

/// <summary>Deploys the history of each seed forward and back.</summary>
internal sealed class Search
{
    private const int SeedsAtOnce = 50;

    private readonly List<(string Change, bool IsHarmless, string? Rejection)> outcomes = [];
    private int remedies;
    private int reads;

    /// <summary>The first fault of each seed that has one.</summary>
    public List<string> Faults { get; } = [];

    /// <summary>The source of a seed's versions.</summary>
    public static string SourceOf(int seed) =>
        string.Concat(DesignsOf(Changes.Of(seed)).Select((design, index) => new SourceWriter(design, NameOf(seed, index), new(seed)).Write()));

    public void Run(int first, int count)
    {
        foreach (var seeds in Enumerable.Range(first, count).Chunk(SeedsAtOnce))
        {
            var assembly = Compilation.Of(seeds.Select(SourceOf));
            foreach (var seed in seeds)
                CheckOrReport(seed, assembly);
        }
    }

    public IEnumerable<string> Summarize()
    {
        var harmless = outcomes.FindAll(one => one.IsHarmless);
        yield return $"{outcomes.Count} histories, {reads} reads, {Faults.Count} with a fault, {outcomes.Count(one => one.Rejection is not null)} rejected, {remedies} remedies followed";
        yield return $"{harmless.Count(one => one.Rejection is not null)} of {harmless.Count} harmless changes rejected";
        foreach (var same in outcomes.GroupBy(one => one.Change).OrderBy(same => same.Key, StringComparer.Ordinal))
        {
            var example = same.FirstOrDefault(one => one is { IsHarmless: true, Rejection: not null }).Rejection;
            yield return $"  {same.Key}: {same.Count(one => one.Rejection is not null)} of {same.Count()} rejected. {example?.Split('\n')[0]}";
        }
    }

    private static IEnumerable<Design> DesignsOf(History history) =>
        history.Remedy is { Version: var remedy } ? [.. history.Versions, remedy] : [.. history.Versions, .. history.Advices.Select(one => one.Version)];

    private static string NameOf(int seed, int version) => $"Seed{seed}V{version + 1}";

    private void CheckOrReport(int seed, Assembly assembly)
    {
        var history = Changes.Of(seed);
        try
        {
            Check(seed, history, assembly);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Faults.Add($"seed {seed}, {history.Change}: unexplained failure: {failure}");
        }
    }

    private void Check(int seed, History history, Assembly assembly)
    {
        var rollout = new Rollout();
        var count = history.Versions.Length;
        var deployed = Enumerable.Range(0, count).TakeWhile(index => rollout.TryDeploy(Start(index))).ToList();
        var rejection = deployed.Count < count ? rollout.Rejection : null;
        outcomes.Add((history.Change, history.IsHarmless, rejection));
        if (deployed.Count == count - 1 && history.Remedy is { Advice: var advice })
        {
            remedies++;
            if (!rejection!.Contains(advice, StringComparison.Ordinal))
                rollout.Faults.Add($"wrong advice: it lacks '{advice}': {rejection}");
            else if (!rollout.TryDeploy(Start(count)))
                rollout.Faults.Add($"wrong advice: '{advice}' is rejected too: {rollout.Rejection}");
            else
                deployed.Add(count);
        }

        foreach (var (index, (pattern, _)) in history.Advices.Index().Where(one => Regex.IsMatch(rejection ?? "", one.Item.Pattern)))
        {
            remedies++;
            var withOtherAdvice = rejection!.Split('\n').Where(line => !Regex.IsMatch(line, pattern));
            if (rollout.FindRejections(Start(count + index)).Except(withOtherAdvice).FirstOrDefault() is { } again)
                rollout.Faults.Add($"wrong advice: '{pattern}' is rejected too: {again} It followed: {rejection}");
        }

        foreach (var index in deployed.SkipLast(1).Reverse())
        {
            if (!rollout.TryDeploy(Start(index)))
                break;
        }

        reads += rollout.Reads;
        Faults.AddRange(rollout.Faults.Take(1).Select(fault => $"seed {seed}, {history.Change}: {fault}"));

        Build Start(int version) => version == count - 1 && history.Restored is not null
            ? new(assembly, NameOf(seed, 0)) { Renamed = history.Restored }
            : new(assembly, NameOf(seed, version));
    }
}
