using Divvy.Consensus.Raft;
using Divvy.Store.Replication;

namespace Divvy.Store.Tests.Replication;

public sealed class TrailingLogTests
{
    private static readonly TimeSpan age = ReplicaOptions.TrailingAge;

    private readonly TrailingLog log = new(
        new() { Id = new(1), Instruments = null!, Tick = age, RequestTimeout = age, TrailingEntries = 5000 }, LogIndex.Zero);

    [Fact]
    public void Entries_UnderLoad_AreKeptUpToTwiceTheLimit()
    {
        List<ulong> released = [];

        for (var index = 1UL; index <= 100; index++)
        {
            if (log.Applied(Entry(index), 1 << 20, TimeSpan.Zero) is { } upTo)
                released.Add(upTo.Value);
        }

        released.ShouldBe([0, 32, 64]);
    }

    [Theory]
    [InlineData(1024, 5000)]
    [InlineData(4096, 2048)]
    [InlineData(16_384, 1250)]
    public void Entries_ThatAreManyAndLarge_AreReleasedBeforeEitherLimit(long bytes, int kept) =>
        Enumerable.Range(1, 5000).First(index => log.Applied(Entry((ulong)index), bytes, TimeSpan.Zero) is not null).ShouldBe(kept);

    [Theory]
    [InlineData(ReplicaOptions.RestingBytes, false)]
    [InlineData(ReplicaOptions.RestingBytes + 1, true)]
    public void Entries_AtRest_AreReleasedIfTheyAreLarge(long bytes, bool areReleased)
    {
        log.Applied(Entry(7), bytes, TimeSpan.Zero);

        (log.Age(age)?.UpTo.Value ?? 0).ShouldBe(0UL);
        log.Age(1.5 * age).ShouldBeNull();
        (log.Age(2 * age)?.UpTo.Value ?? 0).ShouldBe(areReleased ? 7UL : 0);
        log.Age(3 * age).ShouldBeNull();
    }

    [Fact]
    public void Entries_AfterASnapshotThatIsBeingSent_AreKeptAtRest()
    {
        log.Applied(Entry(7), 8 << 20, TimeSpan.Zero);
        log.Pin(new(2), new(3));

        log.Age(age).ShouldBeNull();
    }

    private static EntryId Entry(ulong index) => new(new(1), new(index));
}
