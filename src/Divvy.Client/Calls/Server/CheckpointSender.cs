using Divvy.Client.Framing;
using Divvy.Client.Requests;

namespace Divvy.Client.Calls.Server;

/// <summary>Sends checkpoints to the callers of one connection, and waits until they have kept them. A call has one
/// checkpoint in flight at a time, and none after one that was not confirmed. Thread-safe.</summary>
internal sealed class CheckpointSender(FrameWriter writer, TimeProvider time) : ICheckpointSender
{
    /// <summary>A caller that stalls delays a handler no longer than this.</summary>
    private static readonly TimeSpan timeout = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly Dictionary<uint, TaskCompletionSource> waiting = [];

    public async ValueTask<bool> SendAsync(uint number, ReadOnlyMemory<byte> checkpoint, CancellationToken cancellation)
    {
        if (checkpoint.Length > Frame.PieceBytes)
            return false;
        var kept = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
            waiting[number] = kept;
        if (writer.Write(FrameKind.Checkpoint, number, default, checkpoint.Span))
        {
            await kept.Task.WaitAsync(timeout, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (gate)
            waiting.Remove(number);
        return kept.Task.IsCompleted;
    }

    public void Confirm(uint number)
    {
        lock (gate)
            waiting.GetValueOrDefault(number)?.TrySetResult();
    }
}
