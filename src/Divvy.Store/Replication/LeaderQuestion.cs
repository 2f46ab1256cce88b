using Divvy.Consensus.Packing;
using Divvy.Consensus.Raft;
using Divvy.Consensus.Raft.Membership;
using Divvy.Consensus.State;
using Divvy.Store.Commands;

namespace Divvy.Store.Replication;

/// <summary>Something a member asks its leader. Which fields mean something depends on the kind.</summary>
internal sealed record LeaderQuestion(LeaderQuestionKind Kind)
{
    public long Lease { get; init; }

    public NodeId Target { get; init; }

    /// <summary>The lease may be extended; with the keys of the lease; the new member begins as a learner.</summary>
    public bool Flag { get; init; }

    public MemberRecord? Member { get; init; }

    /// <summary>It was asked before, and what became of that is not known: if it was done, it is not to be refused for
    /// having been done.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Of a change of members: what is to become of <see cref="Subject"/>.</summary>
    public MembershipOperation Operation => Kind switch
    {
        LeaderQuestionKind.RemoveMember => MembershipOperation.Remove,
        LeaderQuestionKind.AddMember when Flag => MembershipOperation.AddLearner,
        LeaderQuestionKind.DemoteMember => MembershipOperation.AddLearner,
        _ => MembershipOperation.AddVoter,
    };

    public NodeId Subject => Member?.Id ?? Target;

    public static bool IsRenewal(ReadOnlySpan<byte> encoded) => encoded is [(byte)LeaderQuestionKind.Renew, ..];

    public byte[] Encode()
    {
        var writer = new PackedWriter(32);
        writer.Byte((byte)Kind);
        writer.Signed(Lease);
        writer.Fixed(Target.Value);
        writer.Flag(Flag);
        writer.Flag(IsRepeated);
        writer.Flag(Member is not null);
        if (Member is not null)
            MemberCodec.Write(writer, Member);
        return writer.ToArray();
    }

    /// <exception cref="InvalidDataException">The bytes are no question.</exception>
    public static LeaderQuestion Decode(ReadOnlyMemory<byte> data)
    {
        var reader = PackedReader.Over(data);
        var kind = (LeaderQuestionKind)reader.Byte();
        if (kind is < LeaderQuestionKind.Renew or > LeaderQuestionKind.DemoteMember)
            throw new InvalidDataException($"{(byte)kind} is no question to a leader");
        return new LeaderQuestion(kind)
        {
            Lease = reader.Signed(),
            Target = new NodeId(reader.Fixed()),
            Flag = reader.Flag(),
            IsRepeated = reader.Flag(),
            Member = reader.Flag() ? MemberCodec.Read(ref reader) : null,
        };
    }
}
