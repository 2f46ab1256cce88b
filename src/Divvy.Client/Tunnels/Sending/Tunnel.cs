using System.Buffers.Binary;
using Divvy.Client.Connections;
using Divvy.Client.Framing;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>The sender's end of a tunnel. Thread-safe.</summary>
internal sealed class Tunnel(Stream stream, TimeProvider time)
    : OutboundConnection<IncomingResponse>(stream, new FrameWriter(stream), 0, time)
{
    /// <summary>After a request has had no reply for this long, the next ones use HTTP until a ping is answered.
    /// </summary>
    private const long SilentMs = 100;

    /// <summary>After this an unanswered ping retires the tunnel.</summary>
    private const long DeadMs = 5_000;

    private readonly TimeProvider time = time;
    private readonly List<IncomingResponse> updated = [];
    private readonly string?[] recent = new string?[HeadReader.RecentTexts];
    private Task? probe;

    /// <summary>Ends when the last ping is answered, or is no longer worth waiting for.</summary>
    public Task Pinging { get; private set; } = Task.CompletedTask;

    /// <summary>False while it is not known that the instance is still there. It is pinged then.</summary>
    public bool IsUsable()
    {
        var (requestMs, pingMs) = Unanswered;
        if (!IsDoubtful && requestMs <= SilentMs)
            return true;
        lock (Gate)
        {
            var current = ProbeAsync();
            if (current != probe)
                Pinging = TunnelProtocol.WaitBrieflyAsync(probe = current, time);
        }
        if (pingMs > DeadMs)
            Retire();
        return false;
    }

    /// <summary>Null: nothing was sent, because the request is too large or the tunnel takes no more.</summary>
    public IncomingResponse? TrySend(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        if (head.Length + body.Length > Frame.PieceBytes)
            return null;
        lock (Gate)
        {
            if (Requests.Count >= TunnelProtocol.MaxRequests || !TryNumber(out var number))
                return null;
            var response = new IncomingResponse(this, number);
            Requests.Add(number, response);
            Writer.Write(FrameKind.Request, number, head, body);
            return response;
        }
    }

    public void Grant(uint number, int bytes)
    {
        Span<byte> credit = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(credit, bytes);
        Writer.Write(FrameKind.Credit, number, credit, default);
    }

    /// <summary>Nobody reads this response any more.</summary>
    public void Cancel(uint number) => TryCancel(number, out _);

    protected override void OnFrame(FrameKind kind, uint number, ReadOnlySpan<byte> body)
    {
        switch (kind)
        {
            case FrameKind.Response when Find(number) is { } response:
                response.Add(body);
                updated.Add(response);
                break;
            case FrameKind.End when TryTake(number, out var response):
                response.End();
                updated.Add(response);
                break;
            case FrameKind.Cancel when TryTake(number, out var response):
                updated.Add(response);
                response.Show(recent);
                response.Fail("the instance aborted the response");
                break;
        }
    }

    /// <summary>Responses are shown only now, so that one that has come whole is passed on in one write.</summary>
    protected override void OnBatchRead()
    {
        foreach (var response in updated)
            response.Show(recent);
        updated.Clear();
    }

    protected override void Fail(IncomingResponse request, Exception reason) => request.Fail(reason.SafeMessage());

    protected override void OnEnded() =>
        updated.ForEach(response => response.Fail("the instance sent an invalid response"));
}
