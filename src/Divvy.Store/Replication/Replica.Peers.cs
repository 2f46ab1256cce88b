using System.Collections.Immutable;
using Divvy.Consensus.Raft;
using Divvy.Store.Failpoints;

namespace Divvy.Store.Replication;

/// <summary>Exchanges messages, snapshots and requests with the other members.</summary>
internal sealed partial class Replica : IPeerReceiver, IUrgentReceiver
{
    public ValueTask<ReadOnlyMemory<byte>> AskPeerAsync(
        NodeId peer, ReadOnlyMemory<byte> request, CancellationToken cancellationToken) =>
        transport is null
            ? throw new PeerUnavailableException($"member {peer} cannot be asked: this member is alone")
            : transport.RequestAsync(peer, request, cancellationToken);

    /// <summary>As <see cref="AskPeerAsync"/>, but the caller does not continue on the thread pool.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AskPeerUrgentlyAsync(NodeId peer, ReadOnlyMemory<byte> request) =>
        transport is IDirectTransport direct
            ? direct.RequestUrgentlyAsync(peer, request)
            : AskPeerAsync(peer, request, CancellationToken.None);

    void IPeerReceiver.Receive(Message message)
    {
        if (message.Kind == MessageKind.Heartbeat && Points.DropHeartbeat.Skips())
            return;
        if (message.Kind == MessageKind.Propose)
            Gather(message);
        else
            Input(() => Step(message));
    }

    private void Step(Message message)
    {
        if (!stall.IsIsolated)
            raft.Step(message);
        if (raft.HasDiverged)
            throw ReplicaErrors.Diverged();
    }

    string? IPeerReceiver.ReceiveSnapshot(Message install, string path)
    {
        ReceivedSnapshot loaded;
        try
        {
            loaded = state.Load(install.Snapshot!, path);
        }
        catch (Exception damage) when (damage is IOException or FailpointException)
        {
            DropReceived(path);
            return damage.Message;
        }

        var taken = false;
        Input(() =>
        {
            received = loaded;
            raft.Step(install);
            Advance();
            taken = received is null;
            received = null;
        });
        if (!taken)
            DropReceived(path);
        return null;
    }

    private void DropReceived(string path)
    {
        writer.Post(() => log.DropReceived(path));
        writerLoop?.Wake();
        Drive();
    }

    void IPeerReceiver.Unreachable(NodeId peer) => Input(() => raft.Unreachable(peer));

    void IPeerReceiver.SnapshotSent(NodeId peer, bool succeeded) => Input(() =>
    {
        raft.SnapshotSent(peer, succeeded);
        trailing.Sent(peer, succeeded ? Now + ReplicaOptions.SnapshotCatchUp : Now);
    });

    ValueTask<ReadOnlyMemory<byte>> IPeerReceiver.AnswerAsync(
        NodeId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken) =>
        state.AnswerPeerAsync(request);

    bool IUrgentReceiver.IsUrgent(ReadOnlySpan<byte> request) => LeaderQuestion.IsRenewal(request);

    /// <summary>A snapshot is written, and then sent, on a task of its own; all other messages leave when the
    /// step ends.</summary>
    private void Send(ImmutableArray<Message> messages)
    {
        if (messages.IsEmpty || transport is null)
            return;
        var plain = messages;
        foreach (var message in messages)
        {
            if (message.Kind != MessageKind.InstallSnapshot)
                continue;
            plain = plain.Remove(message);
            trailing.Pin(message.To, message.Snapshot!.Last.Index);
            _ = SendSnapshotAsync(transport, message);
        }

        if (transport is IDirectTransport direct && !options.RunsInline)
        {
            direct.Enqueue(plain);
            hasUnsent = true;
        }
        else if (!plain.IsEmpty)
        {
            transport.Send(plain);
        }
    }

    private async Task SendSnapshotAsync(IPeerTransport through, Message message)
    {
        try
        {
            await Task.Yield();
            var (snapshot, source) = await state.SnapshotForPeerAsync().ConfigureAwait(false);
            through.SendSnapshot(message with { Snapshot = snapshot }, source);
        }
        catch (Exception)
        {
            // Whatever went wrong, Raft hears of it and asks again; a broken disk is reported by the log's thread.
            ((IPeerReceiver)this).SnapshotSent(message.To, succeeded: false);
        }
    }
}
