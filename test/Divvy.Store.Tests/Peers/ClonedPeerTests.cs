using Divvy.TestKit;

namespace Divvy.Store.Tests.Peers;

public sealed class ClonedPeerTests : PeerPairs
{
    [Fact, Trait("Category", "Slow")]
    public async Task SecondProcessOfAMember_WhileTheFirstResponds_IsRejectedWithBothAddresses()
    {
        var (original, other) = await PairAsync(options => options with { DialTimeout = TimeSpan.FromSeconds(20) });
        await using var clone = new PeerHost(1, options => options with { DialTimeout = TimeSpan.FromSeconds(20) });
        // A connection is accepted before it is registered. Only a registered one responds to pings.
        await original.Observer.NextRoundTripAsync();

        clone.Transport.SetPeers([other.Address]);

        var reason = await Eventually.Within(clone.Observer.Duplicate.Task, "the clone's rejection");
        reason.ShouldContain($"the first at {original.Address.Urls[0].Authority}");
        reason.ShouldContain($"a later one at {clone.Address.Urls[0].Authority}");
        original.Observer.Duplicate.Task.IsCompleted.ShouldBeFalse();

        original.Transport.SetPeers([]);
        (await clone.Observer.NextConnectedAsync()).ShouldBe(other.Id);
    }
}
