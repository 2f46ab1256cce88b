using System.Collections.Immutable;
using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Raft;
using Divvy.Consensus.Raft.Membership;
using Divvy.Consensus.State;
using Divvy.Store.Auth;
using Divvy.Store.Commands;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>Changes a member's state as its log says, and lets tokens, leases and watches follow.</summary>
internal sealed class StateWriter(
    NodeId id, GuardedState state, TokenBook tokens, LeaseKeeper leases, WatchSessions watches, Replica replica)
{
    private volatile bool isLearner = state.Machine.Membership.IsLearner(id);

    /// <summary>This member has no vote.</summary>
    public bool IsLearner => isLearner;

    public void Apply(ImmutableArray<Entry> entries, AppliedBatch batch)
    {
        lock (state.Gate)
        {
            foreach (var entry in entries)
                Apply(entry, batch);
            leases.BeginWhenDue();
            watches.WakeSenders();
        }
    }

    public void LeadershipChanged(LeadershipView leadership)
    {
        lock (state.Gate)
            leases.LeadershipChanged(leadership);
    }

    /// <summary>Replaces the state by that of a leader's snapshot.</summary>
    public void Install(StateMachine received)
    {
        lock (state.Gate)
        {
            // Watches of the old state cannot go on in the new one; their clients resume where they were.
            watches.AbandonAll();
            // Whose they are may have changed in the entries that were passed over.
            tokens.Clear();
            state.Machine = received;
            isLearner = received.Membership.IsLearner(id);
        }
    }

    private void Apply(Entry entry, AppliedBatch batch)
    {
        var at = new EntryId(entry.Term, entry.Index);
        if (entry.Kind == EntryKind.Membership)
        {
            ApplyMembership(entry, at, batch);
            return;
        }

        if (entry.Data.IsEmpty)
        {
            state.Machine.ApplyEmpty(at);
            return;
        }

        var (request, proposer, caller, command) = CommandCodec.Decode(entry.Data);
        if (proposer == id && command is TxnOperation or WriteValuesCommand)
            command = replica.OriginalOf(request, entry.Data.Span) ?? command;
        var result = state.Machine.Apply(at, caller, command);
        if (command is MemberUpdateCommand)
            batch.Peers = state.Addresses;
        if (command is AuthCommand auth && result is AuthResult answer)
            tokens.Follow(auth, answer);
        if (command is MvccCommand mvcc && result is MvccResult { Outcome: MvccOutcome.Ok } done)
            leases.Note(mvcc, done);
        if (proposer == id)
            batch.Answers.Add((request, result));
    }

    private void ApplyMembership(Entry entry, EntryId at, AppliedBatch batch)
    {
        var change = MembershipChange.Decode(entry.Data)
            ?? throw new FormatException($"entry {at} is no membership change");
        var context = MembershipContext.Decode(change.Context);
        var result = state.Machine.ApplyMembership(at, change, context?.Subject);
        batch.Memberships.Add((entry, result.Outcome == MemberOutcome.Ok));
        batch.Peers = state.Addresses;
        isLearner = state.Machine.Membership.IsLearner(id);
        if (context?.Proposer == id)
            batch.Answers.Add((context.Request, result));
    }
}
