using Divvy.Consensus.Mvcc;

namespace Divvy.Consensus.Tests.Mvcc;

public sealed class RetentionPolicyTests
{
    /// <summary>A revision a second, and polls that come unevenly.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(3600)]
    [InlineData(5 * 3600)]
    public void ByAge_Always_KeepsItsAgeAndLittleMore(int age)
    {
        var policy = RetentionPolicy.ByAge(TimeSpan.FromSeconds(age));
        var dice = new Random(age);
        var compacted = 0L;
        for (var second = 1L; second < 5 * age; second += dice.Next(1, 4))
        {
            if (policy.Poll(TimeSpan.FromSeconds(second), second) is > 0 and var revision)
            {
                revision.ShouldBeLessThanOrEqualTo(second - age);
                compacted = revision;
            }

            (second - compacted).ShouldBeLessThan(age + (Math.Min(age, 3600) * 12 / 10));
        }
    }

    [Fact]
    public void ByCount_EveryFiveMinutes_KeepsSoMany()
    {
        var policy = RetentionPolicy.ByCount(70);

        Enumerable.Range(0, 16).Select(minute => (minute, revision: policy.Poll(TimeSpan.FromMinutes(minute), minute * 10)))
            .Where(poll => poll.revision != 0).ShouldBe([(10, 30L), (15, 80L)]);
    }
}
