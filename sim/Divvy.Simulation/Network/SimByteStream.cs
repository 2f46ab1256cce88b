using System.Threading.Channels;
using Divvy.Client.IO;

namespace Divvy.Simulation.Network;

/// <summary>One end of a connection as a stream of bytes. Its buffers have no limit: a write never waits.</summary>
internal sealed class SimByteStream : SequentialStream
{
    private readonly ConnectionEnd end;
    private readonly Channel<byte[]> arrived = Channel.CreateUnbounded<byte[]>();
    private ReadOnlyMemory<byte> unread;
    private SimByteStream? other;

    /// <param name="end">Its end.</param>
    /// <param name="other">The stream of the end that has dialled; null: this is it.</param>
    public SimByteStream(ConnectionEnd end, SimByteStream? other = null)
    {
        (this.end, this.other) = (end, other);
        other?.other = this;
        end.Broken += _ => arrived.Writer.TryComplete();
    }

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (unread.IsEmpty && await arrived.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
            unread = await arrived.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        var count = Math.Min(buffer.Length, unread.Length);
        unread[..count].CopyTo(buffer);
        unread = unread[count..];
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var bytes = buffer.ToArray();
        end.Send(bytes.Length, _ => other!.arrived.Writer.TryWrite(bytes));
        return ValueTask.CompletedTask;
    }

    protected override void Dispose(bool disposing)
    {
        end.Close();
        arrived.Writer.TryComplete();
        base.Dispose(disposing);
    }
}
