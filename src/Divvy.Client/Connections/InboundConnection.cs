using Divvy.Client.Framing;

namespace Divvy.Client.Connections;

/// <summary>The receiver's end of a connection. It reads the frames, responds to pings, passes cancellations on, and
/// says goodbye when the instance stops. Thread-safe.</summary>
/// <param name="stream">The upgraded connection.</param>
/// <param name="maxMessageBytes">The largest message that may come in pieces.</param>
/// <param name="time">The clock.</param>
internal abstract class InboundConnection(Stream stream, int maxMessageBytes, TimeProvider time)
{
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public FrameWriter Writer { get; } = new(stream);

    protected FrameBuffer Incoming { get; } = new(maxMessageBytes);

    /// <summary>How long the sender has to close the connection after a goodbye, if nothing is in flight.</summary>
    protected abstract TimeSpan GoodbyeGrace { get; }

    /// <summary>Whether the sender still waits for a response.</summary>
    protected abstract bool IsAwaited { get; }

    /// <summary>Returns when the sender has gone.</summary>
    /// <param name="stopped">The instance has stopped, and takes only the requests that are on their way.</param>
    protected async Task ServeAsync(CancellationToken stopped)
    {
        Writer.Failed += _ => End();
        StartReader();
        await using var leaving = stopped.UnsafeRegister(
            static state => _ = ((InboundConnection)state!).LeaveAsync(), this).ConfigureAwait(false);
        await ended.Task.ConfigureAwait(false);
    }

    /// <summary>Starts the first reader, or one that takes over from a reader that is held up.</summary>
    protected void StartReader()
    {
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(ReadAsync);
    }

    /// <summary>Takes a frame that is not a ping or a cancellation. False: another reader has taken over.</summary>
    /// <exception cref="InvalidDataException">It breaks the protocol, which ends the connection.</exception>
    protected abstract bool OnFrame(FrameKind kind, uint number, ReadOnlySpan<byte> body);

    /// <summary>Nobody waits for this request any more.</summary>
    protected abstract void Cancel(uint number);

    /// <summary>Nobody waits for any request. It may be called more than once.</summary>
    protected abstract void CancelAll();

    protected virtual void OnInvalidData(InvalidDataException failure)
    {
    }

    private async Task ReadAsync()
    {
        try
        {
            while (true)
            {
                var isReader = TakeAll();
                // Also after another reader has taken over: that one may be waiting for frames already.
                await Writer.FlushAsync().ConfigureAwait(false);
                if (!isReader)
                    return;
                var count = await stream.ReadAsync(Incoming.Room).ConfigureAwait(false);
                if (count == 0)
                    break;
                Incoming.Came(count);
            }
        }
        catch (InvalidDataException invalid)
        {
            OnInvalidData(invalid);
        }
        catch (Exception)
        {
            // The sender has gone.
        }
        End();
    }

    private bool TakeAll()
    {
        for (var frame = Incoming.Next(); !frame.IsEmpty && !ended.Task.IsCompleted; frame = Incoming.Next())
        {
            var kind = Frame.KindOf(frame);
            var number = Frame.NumberOf(frame);
            if (kind == FrameKind.Ping)
                Writer.Write(FrameKind.Pong, number, default, default);
            else if (kind == FrameKind.Cancel)
                Cancel(number);
            else if (!OnFrame(kind, number, frame[Frame.HeadBytes..]))
                return false;
        }
        return true;
    }

    /// <summary>The sender closes the connection when its last response has come.</summary>
    private async Task LeaveAsync()
    {
        Writer.Write(FrameKind.Goodbye, 0, default, default);
        do
        {
            await Task.Delay(GoodbyeGrace, time).ConfigureAwait(false);
        }
        while (IsAwaited);
        End();
    }

    private void End()
    {
        Writer.Close();
        CancelAll();
        ended.TrySetResult();
    }
}
