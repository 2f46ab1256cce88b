using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Connections;
using Divvy.Client.Framing;
using Divvy.Client.Hosting;
using Divvy.Client.Overload;

namespace Divvy.Client.Calls.Server;

/// <summary>The owner's end of a connection. Thread-safe.</summary>
/// <remarks>
/// The reader runs handlers itself, up to where they first wait, so that a call that only touches memory needs no other
/// thread, and answers of calls that came together leave together. A handler that stays in there would hold up the
/// line: at the second look of the ticker another reader takes over, and the next calls of its kind run beside the
/// reader.
/// <see cref="turn"/> is odd while a handler runs; it only grows, and whoever moves it on from there has the line.
/// </remarks>
internal sealed class ServerConnection : InboundConnection, ITicked
{
    private readonly int maxReplyBytes;
    private readonly CallerRights rights;
    private readonly SenderClock callerClock = new();
    private readonly Lock gate = new();
    private readonly Dictionary<uint, OngoingCall> calls = [];
    private long turn;
    private long seenTurn;

    public ServerConnection(CallEndpoint door, Stream stream, int maxReplyBytes, CallerRights rights)
        : base(stream, door.Options.MaxMessageBytes, door.Time)
    {
        Door = door;
        this.maxReplyBytes = maxReplyBytes;
        this.rights = rights;
    }

    public CallEndpoint Door { get; }

    public ShardHost Host => Door.Host;

    protected override TimeSpan GoodbyeGrace => TimeSpan.FromSeconds(5);

    /// <summary>A call that was forwarded may take all of its deadline.</summary>
    protected override bool IsAwaited
    {
        get
        {
            lock (gate)
                return calls.Values.Any(call => !call.IsCancelled);
        }
    }

    /// <summary>Returns when the caller has gone.</summary>
    public Task RunAsync() => ServeAsync(Host.Ended);

    public void Answer<TReply>(uint number, TReply reply, ShardAdmission admission, bool isHeld)
    {
        using var scratch = Scratch.Rent();
        try
        {
            IProtocolMessage.SerializerOf<TReply>(Door.Options.Serializer).Write(scratch, reply);
        }
        catch (Exception failure)
        {
            Refuse(
                number, CallStatus.HandlerFailed,
                new CallRefusal($"its reply cannot be written: {failure.SafeMessage()}"), admission);
            return;
        }
        if (scratch.Written.Length > maxReplyBytes)
        {
            Refuse(
                number, CallStatus.ReplyTooLarge,
                new CallRefusal($"it has {scratch.Written.Length} bytes, and the caller accepts {maxReplyBytes}"),
                admission);
            return;
        }
        Writer.Write(FrameKind.Answer, number, [(byte)CallStatus.Ok], scratch.Written, admission, isHeld);
    }

    public void Refuse(uint number, CallStatus status, CallRefusal refusal, ShardAdmission? admission = null) =>
        Writer.Write(FrameKind.Answer, number, [(byte)status], Answers.Write(refusal), admission);

    /// <summary>Refuses a call because there is too much to do.</summary>
    public void Shed(uint number, CallStatus status, string reason, string detail)
    {
        ClientMetrics.Refused(Host.Namespace, reason);
        Refuse(number, status, new CallRefusal($"instance {Host.InstanceId} is overloaded: {detail}"));
    }

    /// <summary>Passes back what another instance answered.</summary>
    public void Relay(uint number, CallStatus status, byte[] body) =>
        Writer.Write(FrameKind.Answer, number, [(byte)status], body);

    /// <summary>Runs a call that was let in. False: it took so long that another reader has taken over.</summary>
    public bool Run(RunningCall call, bool isInline)
    {
        Keep(call.Number, call);
        if (!isInline)
        {
            Door.Work.Add(call);
            return true;
        }
        var begun = turn + 1;
        Volatile.Write(ref turn, begun);
        call.Run(isInline: true);
        return Interlocked.CompareExchange(ref turn, begun + 1, begun) == begun;
    }

    /// <summary>False: the caller is no host, or has only forwarded the call.</summary>
    public bool IsOfHost(in CallHead head) => rights.Peer is { IsHost: true } && !head.IsForwarded;

    public void Forget(uint number)
    {
        lock (gate)
        {
            if (calls.Remove(number))
                Door.CountCalls(-1);
        }
    }

    /// <summary>Cancels what is overdue, and looks whether a handler keeps the reader. False: nothing is under
    /// way.</summary>
    public bool Tick(long nowMs)
    {
        lock (gate)
        {
            foreach (var call in calls.Values)
            {
                if (call.DueMs <= nowMs && !call.IsCancelled)
                    call.Cancel();
            }
        }
        var now = Volatile.Read(ref turn);
        if ((now & 1) != 0 && now == seenTurn && Interlocked.CompareExchange(ref turn, now + 1, now) == now)
            StartReader();
        seenTurn = now;
        return calls.Count > 0;
    }

    protected override bool OnFrame(FrameKind kind, uint number, ReadOnlySpan<byte> body)
    {
        switch (kind)
        {
            case FrameKind.Call:
                return TakeCall(number, body);
            case FrameKind.Piece:
                Incoming.Keep(number, body);
                break;
            case FrameKind.Clock:
                callerClock.Heard(number, Door.NowMs);
                break;
        }
        return true;
    }

    protected override void Cancel(uint number)
    {
        lock (gate)
        {
            if (calls.TryGetValue(number, out var call))
                call.Cancel();
        }
    }

    protected override void CancelAll()
    {
        lock (gate)
        {
            foreach (var call in calls.Values)
                call.Cancel();
        }
    }

    protected override void OnInvalidData(InvalidDataException failure) => Door.Log.LineRefused(failure.SafeMessage());

    private void Keep(uint number, OngoingCall call)
    {
        lock (gate)
        {
            if (calls.TryAdd(number, call))
                Door.CountCalls(1);
            else
                calls[number] = call;
        }
        Door.Wake();
    }

    private bool TakeCall(uint number, ReadOnlySpan<byte> body)
    {
        if (!CallHead.TryRead(body, out var head, out var payload))
            throw new InvalidDataException("the received frame is not a call");
        payload = Incoming.Complete(number, payload);
        if (Door.Find(head.Method) is not { } method)
        {
            Refuse(number, CallStatus.UnknownMethod, new CallRefusal(Door.DescribeUnknown(head.Method)));
            return true;
        }
        if (TryForbid(number, method, head.IsForwarded, payload) || TryShed(number, head.LeftMs))
            return true;
        if (Door.TryEnter(head.Shard, out var place) is not { } admission)
        {
            var waiting = new WaitingCall(this, number, method, head, payload.ToArray());
            Keep(number, waiting);
            _ = Task.Run(waiting.RunAsync);
            return true;
        }
        if (Prepare(number, method, payload, admission, place) is not { } call)
            return true;
        call.DueMs = Door.NowMs + head.LeftMs;
        call.Describe(head);
        return Run(call, isInline: !method.IsSlow);
    }

    private bool TryForbid(uint number, CallMethod method, bool isForwarded, ReadOnlySpan<byte> payload)
    {
        if (rights.IsCurrent(Host.Verifier, Door.Time))
        {
            if (method.FindDenial(rights, isForwarded, payload, Door.Options.Serializer) is not { } denial)
                return false;
            if (!rights.AreDenialsOutdated(Door.Time))
            {
                Refuse(number, CallStatus.Forbidden, new CallRefusal(denial));
                return true;
            }
        }
        // The caller retries on a new connection, with the credentials that it has now.
        Writer.Write(FrameKind.Goodbye, 0, default, default);
        Refuse(number, CallStatus.NotExecuted, new CallRefusal("the credentials of its connection have expired"));
        return true;
    }

    private bool TryShed(uint number, uint leftMs)
    {
        if (callerClock.AgeMs(Door.NowMs) > leftMs)
            Shed(number, CallStatus.Stale, "late", "the call was read after its deadline");
        else if (Door.IsFull)
            Shed(number, CallStatus.NotExecuted, "full", $"MaxCallsTaken is {Door.Options.MaxCallsTaken}");
        else
            return false;
        return true;
    }

    /// <summary>Null: the request cannot be read, and its caller has been told.</summary>
    public RunningCall? Prepare(
        uint number, CallMethod method, ReadOnlySpan<byte> payload, ShardAdmission admission, ShardPlace place)
    {
        RunningCall call;
        try
        {
            call = method.Read(payload, Door.Options.Serializer);
        }
        catch (Exception failure)
        {
            Refuse(number, CallStatus.InvalidRequest, new CallRefusal(failure.SafeMessage()), admission);
            return null;
        }
        (call.Line, call.Number, call.Admission, call.Place) = (this, number, admission, place);
        return call;
    }
}
