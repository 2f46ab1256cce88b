using Divvy.Cli.Values;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Cli.Tests.Values;

public sealed class ImportComparisonTests
{
    [Theory]
    [InlineData("b", "Saver", 1)]
    [InlineData("a", "~divvy/Saver/timer/pay", 1)]
    [InlineData("a", "~divvy/Saver/out/b/1", 1)]
    [InlineData("a", "~divvy/Saver/slot/1", 0)]
    [InlineData("b", "note", 0)]
    public void Value_ThatOnlyTheFileHas_TakesItsEntityBack_IfOthersCanDependOnItsEnd(string key, string name, int expected)
    {
        var comparison = new ImportComparison(["Saver"]);
        comparison.AddStored(ValueOf("a", "Saver", [1]));
        comparison.AddImported(ValueOf("a", "Saver", [1]));

        comparison.AddImported(ValueOf(key, name, [1]));

        comparison.CountTakenBack().ShouldBe(expected);
    }

    [Theory]
    [InlineData(1, true, false)]
    [InlineData(2, false, false)]
    [InlineData(2, true, true)]
    public void Partition_ThatHasDeliveredInAnotherEpoch_IsReported(long epoch, bool hasDelivered, bool expected)
    {
        var comparison = new ImportComparison([]);
        var stored = new SourceCheckpoint { Epoch = epoch, Newest = hasDelivered ? new() : null };
        comparison.AddStored(ValueOf("log/0", SourceCheckpoint.Name, stored.ToByteArray()));

        comparison.AddImported(ValueOf("log/0", SourceCheckpoint.Name, new SourceCheckpoint { Epoch = 1 }.ToByteArray()));

        comparison.HasReadOnItsOwn.ShouldBe(expected);
    }

    [Fact]
    public void Timer_ThatHasAdvanced_TakesItsEntityBack()
    {
        var comparison = new ImportComparison([]);
        comparison.AddStored(ValueOf("a", "~divvy/Saver/timer/pay", new StoredTimer { OriginTicks = 2 }.ToByteArray()));

        comparison.AddImported(ValueOf("a", "~divvy/Saver/timer/pay", new StoredTimer { OriginTicks = 1 }.ToByteArray()));

        comparison.CountTakenBack().ShouldBe(1);
    }

    [Fact]
    public void TimerOrUsedCheckpoint_ThatTheFileLacks_IsAnOther()
    {
        var comparison = new ImportComparison([]);

        comparison.AddStored(ValueOf("h", "~divvy/Hold/timer/expiry", new StoredTimer().ToByteArray()));
        comparison.AddStored(ValueOf("j", "~divvy/Audit/timer/nightly", new StoredTimer { IsJob = true }.ToByteArray()));
        comparison.AddStored(ValueOf("log/0", SourceCheckpoint.Name, new SourceCheckpoint { Newest = new() }.ToByteArray()));

        comparison.CountOthers().ShouldBe(2);
    }

    [Fact]
    public void State_OfAClassThatTheFileDoesNotKnow_IsAnOther()
    {
        var comparison = new ImportComparison(["Account"]);

        comparison.AddStored(ValueOf("ann", "Wallet", "35"u8.ToArray()));

        comparison.CountOthers().ShouldBe(1);
    }

    private static ValueView ValueOf(string key, string name, byte[] bytes) => new(key, bytes, name);
}
