using System.Collections.Immutable;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Export;
using Divvy.Consensus.Mvcc.Watching;
using Divvy.Consensus.Packing;
using Divvy.Consensus.Raft;
using Divvy.Consensus.State;
using Divvy.Store.Commands;
using Divvy.Store.Disk;

namespace Divvy.Store.Snapshots;

/// <summary>Reads snapshot files.</summary>
internal static class SnapshotFile
{
    /// <summary>The whole state.
    /// <exception cref="SnapshotDamagedException">It is not as it was written.</exception></summary>
    public static (SnapshotHead Head, StateMachine State) Load(
        IDisk disk, string name, WatchLimits limits)
    {
        using var file = disk.Open(name);
        return Load(new SectionReader(Path.Combine(disk.Place, name), file), limits);
    }

    /// <summary>The whole state; the reader then stands behind the last section.
    /// <exception cref="SnapshotDamagedException">It is not as it was written.</exception></summary>
    public static (SnapshotHead Head, StateMachine State) Load(SectionReader reader, WatchLimits limits)
    {
        try
        {
            return ReadAll(reader, limits);
        }
        catch (InvalidDataException damage)
        {
            throw reader.Damaged(damage.Message);
        }
    }

    private static (SnapshotHead Head, StateMachine State) ReadAll(SectionReader reader, WatchLimits limits)
    {
        var head = ReadHead(reader);
        var import = new MvccImport(new MvccOptions());
        var kept = new List<(SectionKind Kind, byte[] Content)>();
        while (true)
        {
            var (kind, content) = reader.Next();
            if (kind == SectionKind.End)
                break;
            if (kind == SectionKind.Data)
                import.Consume(content.Span);
            else
                kept.Add((kind, content.ToArray()));
        }

        var state = new StateMachine(import.Finish(), limits);
        state.Load(head.Snapshot.Last, head.Snapshot.Membership);
        foreach (var (kind, content) in kept)
            Take(state, kind, content);
        return (head, state);
    }

    private static SnapshotHead ReadHead(SectionReader reader)
    {
        var (kind, content) = reader.Next();
        if (kind != SectionKind.Head || content.IsEmpty)
            throw reader.Damaged($"it begins with a section of kind {(byte)kind}");
        var version = content.Span[0];
        return version <= SnapshotHead.Version
            ? SnapshotHead.Decode(content)
            : throw new NewerFormatException(reader.Path, version, SnapshotHead.Version);
    }

    private static void Take(StateMachine state, SectionKind kind, byte[] content)
    {
        var reader = PackedReader.Over(content);
        switch (kind)
        {
            case SectionKind.Members:
                var members = ImmutableArray.CreateBuilder<MemberRecord>();
                for (var left = reader.Count(); left > 0; left--)
                    members.Add(MemberCodec.Read(ref reader));
                var removed = ImmutableArray.CreateBuilder<NodeId>();
                for (var left = reader.Count(); left > 0; left--)
                    removed.Add(new NodeId(reader.Fixed()));
                state.Members.Load(members, removed);
                break;
            case SectionKind.Alarms:
                for (var left = reader.Count(); left > 0; left--)
                {
                    var alarm = new Alarm(new NodeId(reader.Fixed()), (AlarmKind)reader.Byte());
                    state.Alarms.Apply(new AlarmCommand(alarm, Raise: true));
                }

                break;
            case SectionKind.Auth:
                state.Auth.ReadFrom(content);
                break;
            default:
                throw new InvalidDataException($"a section of kind {(byte)kind} was written by a newer release");
        }
    }
}
