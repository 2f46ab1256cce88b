using System.Net;
using System.Net.Sockets;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Tests.Routing;

public sealed class ProbeTrackerTests
{
    private static readonly SessionId Owner = new(1);
    private static readonly Peer[] Listed = [new() { Session = 1, Address = "owner" }, new() { Session = 2, Address = "other" }];

    private readonly ProbeTracker tracker = new();

    [Fact]
    public void Report_OwnerThatKeepsFailing_VotesOnlyAfterTheOthersWereAsked()
    {
        tracker.Suspect(Owner, "owner", 0);
        Rounds(10, [], _ => false).ShouldBe(ProbeResult.Suspected);

        Rounds(ProbeTracker.FailuresToVote - 1, Listed, session => session != Owner).ShouldBe(ProbeResult.Suspected);
        Rounds(1, Listed, session => session != Owner).ShouldBe(ProbeResult.Unreachable);
    }

    [Fact]
    public void Report_PortThatFlaps_StaysUnreachableUntilItIsSteady()
    {
        Rounds(ProbeTracker.FailuresToVote, Listed, session => session != Owner);
        Rounds(ProbeTracker.SuccessesToRecover - 1, Listed, _ => true).ShouldBe(ProbeResult.Unreachable);
        Rounds(1, Listed, session => session != Owner);

        Rounds(ProbeTracker.SuccessesToRecover - 1, Listed, _ => true).ShouldBe(ProbeResult.Unreachable);
        Rounds(1, Listed, _ => true).ShouldBe(ProbeResult.Reached);
    }

    [Fact]
    public void Report_SlowOwnerThatAcceptsConnections_SaysNothingAndStopsProbing()
    {
        tracker.Suspect(Owner, "owner", 0);

        Rounds(1, [], _ => true).ShouldBeNull();
        tracker.Plan([], 0).ShouldBeEmpty();
    }

    [Fact]
    public void Report_RouterWithoutRequestsThatReachesNobody_SaysNothing() => Rounds(10, Listed, _ => false).ShouldBeNull();

    [Fact]
    public async Task PortProbe_ListenerThatNeverAccepts_IsReachedUntilItCloses()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = $"http://{listener.LocalEndpoint}";

        (await PortProbe.ConnectAsync(address, CancellationToken.None)).ShouldBeTrue();
        listener.Stop();
        (await PortProbe.ConnectAsync(address, CancellationToken.None)).ShouldBeFalse();
    }

    private ProbeResult? Rounds(int count, Peer[] listed, Predicate<SessionId> isReached)
    {
        for (var round = 0; round < count; round++)
            tracker.Plan(listed, 0).ForEach(target => tracker.Record(target.Session, isReached(target.Session)));
        return tracker.Report(0).TryGetValue(Owner.Value, out var result) ? result : null;
    }
}
