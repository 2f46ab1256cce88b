using Divvy.Consensus.Raft;
using Divvy.Consensus.Raft.Membership;
using Divvy.Store.Replication;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Replication;

public sealed class ReadBarrierTests
{
    private static readonly NodeId self = new(1);
    private static readonly NodeId leader = new(2);

    [Fact]
    public async Task Barrier_AnsweredAfterItWasRepeated_Passes()
    {
        var (transport, time, first) = (new SentMessages(), new ManualTimeProvider(), new EntryId(new Term(1), new LogIndex(1)));
        var raft = new RaftNode(new RaftOptions { Id = self, Seed = 1 }, default, new Snapshot(first, MembershipState.Of([self, leader])), []);
        await using var replica = new Replica(InlineReplica.Options(self), raft, new VolatileLog(), new NoState(), transport, time);
        IPeerReceiver receiver = replica;
        receiver.Receive(new Message { Kind = MessageKind.Heartbeat, From = leader, To = self, Term = new Term(2), Commit = first.Index });
        var read = replica.ReadBarrierAsync().AsTask();
        var asked = transport.Contexts[^1];
        time.Advance(ReplicaOptions.BarrierRetry);
        replica.Poll();
        transport.Contexts[^1].ShouldNotBe(asked);

        receiver.Receive(new Message { Kind = MessageKind.ReadIndexResponse, From = leader, To = self, Context = asked, Log = first });

        read.IsCompletedSuccessfully.ShouldBeTrue();
    }
}
