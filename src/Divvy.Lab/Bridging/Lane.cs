using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Divvy.Lab.Bridging;

/// <summary>
/// Carries one direction of one connection.
///
/// A thread blocks in a read and writes what it got: two system calls and no change of thread, because a bridge shares
/// its processors with what is measured through it. Only when bytes must wait, for latency, a partition or their round,
/// do they go into a queue that a second thread empties, and they go around it again once it is empty. Bandwidth and
/// pauses hold up the reader, and so does a full queue, so that the sender feels them. The end of the stream travels as
/// an empty piece, behind the others.
/// </summary>
internal sealed class Lane(Socket from, Socket to, Link link, LaneFault fault, Random random, TimeProvider time)
{
    /// <summary>On their way at most, like a TCP window.</summary>
    public const int WindowBytes = 8 << 20;

    /// <summary>What a piece takes besides its bytes.</summary>
    private const int PieceBytes = 64;

    /// <summary>Limited bandwidth is spent in so many pieces a second.</summary>
    private const int Slices = 50;

    private readonly WaitingRoom room = new(time);
    private readonly ConcurrentQueue<(TimeSpan Departure, byte[] Bytes)> queue = new();
    private Task? writing;
    private int queuedBytes;

    /// <summary>Completes when the end of the stream was passed on, or the connection is closed.</summary>
    /// <param name="connection">Closes the sockets when cancelled, which a lane does when it cannot go on.</param>
    /// <param name="lost">Is told when the lane begins to lose everything.</param>
    public async Task RunAsync(CancellationTokenSource connection, Action lost)
    {
        using var closing = connection.Token.Register(room.Close);
        link.Changed += room.Wake;
        await OnThread(() => Read(connection, lost), connection);
        await (writing ?? Task.CompletedTask);
        link.Changed -= room.Wake;
    }

    private static Task OnThread(Action work, CancellationTokenSource connection) => Task.Factory.StartNew(
        () =>
        {
            try
            {
                work();
            }
            catch (Exception end) when (end is SocketException or ObjectDisposedException or OperationCanceledException)
            {
                connection.Cancel();
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    private void Read(CancellationTokenSource connection, Action lost)
    {
        var buffer = new byte[fault.ReadBytes];
        var isLost = false;
        SocketError error;
        while (from.Receive(buffer, SocketFlags.None, out error) is > 0 and var count)
        {
            if (!isLost && fault.LossChance > 0 && random.NextDouble() < fault.LossChance)
            {
                isLost = true;
                lost();
            }
            if (isLost)
                continue;
            var rest = buffer.AsSpan(0, count);
            fault.Damage(rest, random);
            if (fault.Pause > TimeSpan.Zero)
                PauseUntil(room.Now + fault.Pause);
            while (!rest.IsEmpty)
            {
                var limit = link.Shape.Bandwidth;
                var admitted = limit == default ? rest.Length : Admit(rest.Length, limit);
                Pass(rest[..admitted], connection);
                rest = rest[admitted..];
            }
        }
        if (error == SocketError.Success)
        {
            Pass([], connection);
            return;
        }
        // A reset neither overtakes what was sent before it nor crosses a partition.
        room.Until(() => queue.IsEmpty && !link.Shape.IsPartitioned ? TimeSpan.Zero : WaitingRoom.Never);
        connection.Cancel();
    }

    private void PauseUntil(TimeSpan end) => room.Until(() => end);

    /// <summary>Waits for the bandwidth of a slice, and says how many bytes that is.</summary>
    private int Admit(int wanted, Bandwidth limit)
    {
        var count = (int)Math.Clamp(limit.BytesPerSecond / Slices, 1, wanted);
        var passed = link.Book(count, room.Now);
        room.Until(() => link.Shape.Bandwidth == limit ? passed : TimeSpan.Zero);
        return count;
    }

    private void Pass(ReadOnlySpan<byte> bytes, CancellationTokenSource connection)
    {
        var endsWriter = bytes.IsEmpty && writing is not null;
        if (link.Shape.HoldsBack || fault.Reorders || !queue.IsEmpty || endsWriter)
            Enqueue(bytes.ToArray(), connection);
        else
            Send(bytes);
        link.Count(bytes.Length);
    }

    private void Enqueue(byte[] bytes, CancellationTokenSource connection)
    {
        room.Until(() => queuedBytes < WindowBytes ? TimeSpan.Zero : WaitingRoom.Never);
        room.Change(() =>
        {
            queue.Enqueue((fault.Departure(room.Now, random), bytes));
            queuedBytes += bytes.Length + PieceBytes;
        });
        writing ??= OnThread(Write, connection);
    }

    private void Write()
    {
        (TimeSpan Departure, byte[] Bytes) next = (default, []);
        do
        {
            room.Until(() => queue.TryPeek(out next) && link.Shape is { IsPartitioned: false } shape
                ? next.Departure + shape.Latency
                : WaitingRoom.Never);
            // It stays in the queue until it is sent, or the reader would send the next piece past it.
            Send(next.Bytes);
            room.Change(() =>
            {
                queue.TryDequeue(out _);
                queuedBytes -= next.Bytes.Length + PieceBytes;
            });
        }
        while (next.Bytes.Length > 0);
    }

    private void Send(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            to.Shutdown(SocketShutdown.Send);
        while (!bytes.IsEmpty)
            bytes = bytes[to.Send(bytes[..Math.Min(bytes.Length, fault.PacketBytes)])..];
    }
}
