using Divvy.TestKit;

namespace Divvy.Store.Tests.Peers;

public sealed class ClonedPeerTests : PeerPairs
{
    [Fact, Trait("Category", "Slow")]
    public async Task SecondProcessOfAMember_WhileTheFirstResponds_IsRejectedWithBothAddresses()
    {
        var (original, other) = await PairAsync(options => options with { DialTimeout = TimeSpan.FromSeconds(20) });
        await using var clone = new PeerHost(1, options => options with { DialTimeout = TimeSpan.FromSeconds(20) });

        clone.Transport.SetPeers([other.Address]);

        var reason = await Eventually.Within(clone.Observer.Duplicate.Task, "the clone's rejection");
        reason.ShouldContain($"the first at {original.Address.Urls[0].Authority}");
        reason.ShouldContain($"a later one at {clone.Address.Urls[0].Authority}");
        original.Observer.Duplicate.Task.IsCompleted.ShouldBeFalse();

        original.Transport.SetPeers([]);
        (await clone.Observer.NextConnectedAsync()).ShouldBe(other.Id);
    }

    [Fact, Trait("Category", "Slow")]
    public async Task TwoProcessesOfAMember_ThatDialTogether_AreNotBothAccepted()
    {
        await using var other = new PeerHost(2, options => options with { DialTimeout = TimeSpan.FromSeconds(20) });
        await using var first = new PeerHost(1, options => options with { DialTimeout = TimeSpan.FromSeconds(20) });
        await using var second = new PeerHost(1, options => options with { DialTimeout = TimeSpan.FromSeconds(20) });
        // Both wait for this connection to end by its silence, and are then decided at the same moment.
        using var silent = await RawPeer.IntroduceAsync(other, first.Id);
        Task[] connected = [first.Observer.NextConnectedAsync(), second.Observer.NextConnectedAsync()];

        first.Transport.SetPeers([other.Address]);
        second.Transport.SetPeers([other.Address]);

        await Task.WhenAny(first.Observer.Duplicate.Task, second.Observer.Duplicate.Task).Within("a rejection");
        await Task.WhenAny(connected);
        connected.Count(one => one.IsCompletedSuccessfully).ShouldBe(1);
    }
}
