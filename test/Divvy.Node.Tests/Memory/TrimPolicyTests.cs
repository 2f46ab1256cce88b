using Divvy.Node.Memory;

namespace Divvy.Node.Tests.Memory;

public sealed class TrimPolicyTests
{
    private const long Megabyte = 1 << 20;

    [Theory]
    [InlineData(1, 300, 200, 5000, true)]
    [InlineData(1, 100, 100, 5000, true)]
    [InlineData(20, 300, 200, 5000, false)]
    [InlineData(1, 120, 200, 5000, false)]
    [InlineData(1, 300, 200, 999, false)]
    [InlineData(1, 5000, 200, 5000, false)]
    public void Survey_IsDueAtRest_AfterWritesHaveLeftGarbage(int allocatedMb, int committedMb, int storeMb, int revision, bool isDue)
    {
        var policy = new TrimPolicy();
        policy.NoteSurveyed(new(0, 100 * Megabyte, 200 * Megabyte, 0));
        HeapSample Sample(int period) => new((1000 + (period * allocatedMb)) * Megabyte, committedMb * Megabyte, storeMb * Megabyte, revision);

        Enumerable.Range(0, 3).Select(period => policy.ShouldSurvey(Sample(period))).ToList().ShouldBe([false, false, isDue]);

        policy.NoteSurveyed(Sample(2));
        policy.ShouldSurvey(Sample(3)).ShouldBeFalse();
    }

    [Theory]
    [InlineData(200, 400, 100, true)]
    [InlineData(200, 220, 100, false)]
    [InlineData(600, 1500, 100, false)]
    [InlineData(200, 400, 600, false)]
    public void Compaction_HappensOnlyIfItPaysAndIsShort(int liveMb, int committedMb, int surveyMs, bool compacts) =>
        TrimPolicy.ShouldCompact(liveMb * Megabyte, committedMb * Megabyte, TimeSpan.FromMilliseconds(surveyMs)).ShouldBe(compacts);
}
