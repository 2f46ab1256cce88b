using Divvy.Client.Storage;

namespace Divvy.Node.Tests.Storage;

public sealed class CommitRetryTests
{
    /// <summary>Each attempt takes a second, and the window has four.</summary>
    [Theory]
    [InlineData(1, "Full", "Reject")]
    [InlineData(3, "NotOwner", "Fence")]
    [InlineData(3, "Refused Refused Refused", "AskNext AskNext Reject")]
    [InlineData(2, "Refused Unavailable Refused", "AskNext Wait AskNext")]
    [InlineData(1, "Unavailable Unavailable Unavailable", "Wait Wait Reject")]
    [InlineData(1, "OutcomeUnknown Full Refused Unavailable Unavailable NotOwner", "Wait Wait Wait Wait Wait Fence")]
    public void Batch_IsRejectedOnlyByTheLastServer_AndNeverAfterADoubt(int servers, string failures, string steps)
    {
        var second = TimeSpan.FromSeconds(1);
        var retry = new CommitRetry(servers, 4 * second);

        var taken = failures.Split(' ').Select((failure, index) => retry.After(Enum.Parse<ShardStoreFailure>(failure), (index + 1) * second, second));

        string.Join(' ', taken).ShouldBe(steps);
    }
}
