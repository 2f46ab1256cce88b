using Divvy.Streams.Kinesis;
using Divvy.Streams.Tests.Consuming.Fakes;

namespace Divvy.Streams.Tests.Kinesis;

/// <summary>Calls that were carried out, and are made again because their answer was lost.</summary>
public sealed class RepeatedCallTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(-120)]
    public async Task CreateStream_MadeByItsFirstTry_Succeeds(int clockOffset)
    {
        using var rig = new ReaderRig(clockOffsetSeconds: clockOffset);

        await RepeatAsync(rig, () => rig.Client.CreateStreamAsync("new", 1, default));

        rig.Service.Refusals.ShouldBe(["ResourceInUseException"]);
    }

    [Fact]
    public async Task CreateStream_WasThereBefore_SaysSo()
    {
        using var rig = new ReaderRig(clockOffsetSeconds: 120);
        await rig.PassAsync(5);

        var failure = await Should.ThrowAsync<KinesisException>(
            RepeatAsync(rig, () => rig.Client.CreateStreamAsync(ReaderRig.Stream, 1, default)));

        failure.Message.ShouldContain("already exists");
    }

    [Theory]
    [InlineData(0, "ResourceNotFoundException")]
    [InlineData(60, "ResourceInUseException")]
    public async Task DeleteStream_BegunByItsFirstTry_Succeeds(int seconds, string refusal)
    {
        using var rig = new ReaderRig();
        rig.Service.ChangeTime = TimeSpan.FromSeconds(seconds);

        await RepeatAsync(rig, () => rig.Client.DeleteStreamAsync(ReaderRig.Stream, default));

        rig.Service.Refusals.ShouldContain(refusal);
    }

    [Fact]
    public async Task DeleteStream_BusyWithASplit_SaysSo()
    {
        using var rig = new ReaderRig();
        rig.Service.ChangeTime = TimeSpan.FromSeconds(60);
        await rig.Client.SplitShardAsync(ReaderRig.Stream, rig.Shards[0].Id, 100, default);

        var failure = await Should.ThrowAsync<KinesisException>(
            RepeatAsync(rig, () => rig.Client.DeleteStreamAsync(ReaderRig.Stream, default)));

        failure.Message.ShouldContain("UPDATING");
    }

    private static async Task RepeatAsync(ReaderRig rig, Func<Task> call)
    {
        rig.Service.LostAnswers = 1;
        var called = call();
        await rig.PassAsync(1);
        await called.WaitAsync(StreamFixtures.Patience);
    }
}
