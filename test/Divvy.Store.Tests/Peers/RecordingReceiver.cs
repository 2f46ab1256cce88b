using System.Threading.Channels;
using Divvy.Consensus.Raft;
using Divvy.Store.Replication;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Peers;

/// <summary>A member that writes down what its transport tells it.</summary>
internal sealed class RecordingReceiver : IPeerReceiver
{
    private readonly Channel<Message> messages = Channel.CreateUnbounded<Message>();
    private readonly Channel<(Message Install, string Path)> snapshots =
        Channel.CreateUnbounded<(Message, string)>();
    private readonly Channel<(NodeId Peer, bool Succeeded)> sent = Channel.CreateUnbounded<(NodeId, bool)>();
    private readonly Channel<NodeId> unreachable = Channel.CreateUnbounded<NodeId>();

    public Func<NodeId, ReadOnlyMemory<byte>, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> Answer { get; set; } =
        static (_, request, _) => ValueTask.FromResult(request);

    public void Receive(Message message) => messages.Writer.TryWrite(message);

    /// <summary>Why snapshots cannot be used; null: they can.</summary>
    public string? RefusesSnapshots { get; set; }

    public string? ReceiveSnapshot(Message install, string path)
    {
        snapshots.Writer.TryWrite((install, path));
        return RefusesSnapshots;
    }

    public void Unreachable(NodeId peer) => unreachable.Writer.TryWrite(peer);

    public void SnapshotSent(NodeId peer, bool succeeded) => sent.Writer.TryWrite((peer, succeeded));

    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
        NodeId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken) =>
        Answer(from, request, cancellationToken);

    public Task<Message> NextMessageAsync(string what = "a message") =>
        Eventually.Within(messages.Reader.ReadAsync().AsTask(), what);

    public Task<(Message Install, string Path)> NextSnapshotAsync() =>
        Eventually.Within(snapshots.Reader.ReadAsync().AsTask(), "a snapshot");

    public Task<(NodeId Peer, bool Succeeded)> NextSentAsync() =>
        Eventually.Within(sent.Reader.ReadAsync().AsTask(), "how a snapshot's sending ended");

    public Task<NodeId> NextUnreachableAsync() =>
        Eventually.Within(unreachable.Reader.ReadAsync().AsTask(), "that a peer is unreachable");

    public bool HasMessages => messages.Reader.Count > 0;

    public bool HasSnapshots => snapshots.Reader.Count > 0;
}
