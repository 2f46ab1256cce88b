using System.Buffers.Binary;
using Divvy.Client.Framing;
using Divvy.Client.Overload;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>The sender's end of a tunnel. Thread-safe.</summary>
internal sealed class Tunnel(Stream stream, TimeProvider time)
{
    /// <summary>A request that is sent to an instance that has vanished might have run, whereas a new connection to it
    /// fails harmlessly. So the tunnel is not used while it has been idle for this long, or has left a frame without
    /// a reply for <see cref="SilentMs"/>, until a ping is answered.</summary>
    private const long IdleMs = 1_000;

    private const long SilentMs = 100;

    /// <summary>After this an unanswered ping retires the tunnel.</summary>
    private const long DeadMs = 5_000;

    /// <summary>A tunnel that is unused for this long is closed: its instance may be gone without a word.</summary>
    private static readonly TimeSpan unusedAfter = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly FrameWriter writer = new(stream);
    private readonly FrameBuffer incoming = new(0);
    private readonly Dictionary<uint, IncomingResponse> responses = [];
    private readonly List<IncomingResponse> updated = [];
    private readonly string?[] recent = new string?[HeadReader.RecentTexts];
    private uint last;
    private long heardMs = time.NowMs();
    private long? sentMs;
    private long? pingedMs;
    private TaskCompletionSource? pong;
    private bool isRetired;

    /// <summary>Ends when the last ping is answered, or is no longer worth waiting for.</summary>
    public Task Pinging { get; private set; } = Task.CompletedTask;

    public bool IsUsable()
    {
        var nowMs = time.NowMs();
        lock (gate)
        {
            if (nowMs - heardMs <= IdleMs && !(nowMs - sentMs > SilentMs))
                return !isRetired;
            if (pingedMs is null && !isRetired)
            {
                pong = new(TaskCreationOptions.RunContinuationsAsynchronously);
                Pinging = TunnelProtocol.WaitBrieflyAsync(pong.Task, time);
                writer.Write(FrameKind.Ping, 0, default, default);
            }
            if (nowMs - (pingedMs ??= nowMs) <= DeadMs)
                return false;
        }
        Retire();
        return false;
    }

    /// <summary>Null: nothing was sent, because the request is too large or the tunnel takes no more.</summary>
    public IncomingResponse? TrySend(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        if (head.Length + body.Length > Frame.PieceBytes)
            return null;
        IncomingResponse response;
        lock (gate)
        {
            if (isRetired || responses.Count >= TunnelProtocol.MaxRequests)
                return null;
            response = new(this, ++last);
            responses.Add(last, response);
            sentMs ??= time.NowMs();
            writer.Write(FrameKind.Request, last, head, body);
        }
        return response;
    }

    public void Grant(uint number, int bytes)
    {
        Span<byte> credit = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(credit, bytes);
        writer.Write(FrameKind.Credit, number, credit, default);
    }

    /// <summary>Nobody reads this response any more.</summary>
    public void Cancel(uint number)
    {
        if (Remove(number) is not null)
            writer.Write(FrameKind.Cancel, number, default, default);
    }

    /// <summary>Closes the tunnel when the last response has come.</summary>
    public void Retire()
    {
        lock (gate)
        {
            isRetired = true;
            if (responses.Count > 0)
                return;
        }
        stream.Dispose();
    }

    /// <summary>Returns when the tunnel is closed.</summary>
    public async Task RunAsync()
    {
        using var timer = time.CreateTimer(_ => RetireIfUnused(), null, unusedAfter, unusedAfter);
        Exception? reason = null;
        try
        {
            while (await stream.ReadAsync(incoming.Room).ConfigureAwait(false) is > 0 and var count)
            {
                lock (gate)
                {
                    (heardMs, sentMs, pingedMs) = (time.NowMs(), null, null);
                    pong?.TrySetResult();
                }
                incoming.Came(count);
                TakeAll();
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            reason = failure;
        }
        lock (gate)
        {
            isRetired = true;
            pong?.TrySetResult();
            foreach (var response in responses.Values)
                response.Fail(reason?.Message ?? "the instance closed the connection");
            responses.Clear();
        }
        updated.ForEach(response => response.Fail("the instance sent an invalid response"));
        writer.Close();
        await stream.DisposeAsync().ConfigureAwait(false);
    }

    private void RetireIfUnused()
    {
        lock (gate)
        {
            if (responses.Count > 0 || time.NowMs() - heardMs < unusedAfter.TotalMilliseconds)
                return;
        }
        Retire();
    }

    private void TakeAll()
    {
        for (var frame = incoming.Next(); !frame.IsEmpty; frame = incoming.Next())
        {
            var number = Frame.NumberOf(frame);
            switch (Frame.KindOf(frame))
            {
                case FrameKind.Response when Find(number) is { } response:
                    response.Add(frame[Frame.HeadBytes..]);
                    updated.Add(response);
                    break;
                case FrameKind.End when Remove(number) is { } response:
                    response.End();
                    updated.Add(response);
                    break;
                case FrameKind.Cancel when Remove(number) is { } response:
                    updated.Add(response);
                    response.Show(recent);
                    response.Fail("the instance aborted the response");
                    break;
                case FrameKind.Goodbye:
                    Retire();
                    break;
            }
        }
        // Only now, so that a response that has come whole is passed on in one write.
        foreach (var response in updated)
            response.Show(recent);
        updated.Clear();
    }

    private IncomingResponse? Find(uint number)
    {
        lock (gate)
            return responses.GetValueOrDefault(number);
    }

    private IncomingResponse? Remove(uint number)
    {
        IncomingResponse? response;
        lock (gate)
        {
            if (!responses.Remove(number, out response) || !isRetired)
                return response;
        }
        Retire();
        return response;
    }
}
