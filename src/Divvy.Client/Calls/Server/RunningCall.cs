using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Overload;

namespace Divvy.Client.Calls.Server;

/// <summary>A call inside its shard.</summary>
internal abstract class RunningCall : OngoingCall, IQueuedWork
{
    private CancellationTokenRegistration ownership;
    private Activity? activity;
    private long startedAt;

    public ServerConnection Line { get; set; } = null!;

    public uint Number { get; set; }

    public ShardAdmission Admission { get; set; } = null!;

    public ShardPlace Place { get; set; } = null!;

    public string? Key { get; set; }

    /// <summary>The shards whose handlers it was sent from.</summary>
    public string? Within { get; set; }

    public ActivityContext Parent { get; set; }

    protected bool IsOfHost { get; private set; }

    protected bool IsForwarded { get; private set; }

    /// <summary>The line's reader runs it, and sends its answer with others.</summary>
    protected bool IsInline { get; private set; }

    protected abstract CallMethod MethodInfo { get; }

    void IQueuedWork.Run()
    {
        // The session may have ended while it waited (R19).
        if (Admission.MayRelease())
            Run(isInline: false);
        else
            Drop();
    }

    /// <summary>Takes over what the head of the call says, once the call is admitted.</summary>
    public void Describe(in CallHead head)
    {
        Key = head.HasKey ? Encoding.UTF8.GetString(head.Key) : null;
        Within = head.Within.IsEmpty ? null : Encoding.UTF8.GetString(head.Within);
        Parent = TraceContext.Read(head.Trace);
        IsOfHost = Line.IsOfHost(head);
        IsForwarded = head.IsForwarded;
        if (Key is { } key)
            Admission.Note(key);
    }

    public void Drop()
    {
        Line.Forget(Number);
        Admission.Dispose();
        Line.Shed(Number, CallStatus.NotExecuted, "late", "it waited too long for a thread");
    }

    public void Run(bool isInline)
    {
        var (method, time) = (MethodInfo, Line.Door.Time);
        IsInline = isInline;
        var since = time.GetTimestamp();
        startedAt = CallTelemetry.OwnerDuration.Enabled ? Stopwatch.GetTimestamp() : 0;
        ownership = Admission.OwnershipEnded.UnsafeRegister(static state => ((RunningCall)state!).Cancel(), this);
        var before = ExecutionContext.Capture()!;
        ExecutionContext.Restore(Place.Context);
        if (Within is not null)
            ShardScope.Enter(Within, Place.Name, Place.Shard, Line.Host.Stamps);
        activity = CallTelemetry.StartOwner(method.Name, Key, Admission, Parent);
        Start();
        ExecutionContext.Restore(before);
        method.IsSlow = time.GetElapsedTime(since) > WorkQueue.Heavy;
    }

    /// <summary>Calls the handler. The object may serve another call when this returns.</summary>
    protected abstract void Start();

    /// <summary>The handler has ended, so nothing cancels it any more.</summary>
    protected void End(string outcome)
    {
        Line.Forget(Number);
        ownership.Dispose();
        CallTelemetry.Ended(
            activity, CallTelemetry.OwnerDuration, Place.Namespace, MethodInfo.Name, outcome, startedAt);
    }

    protected void Clear()
    {
        (Line, Admission, Place, Key, Within, Parent, activity) = (null!, null!, null!, null, null, default, null);
        IsOfHost = false;
        IsForwarded = false;
    }
}

/// <summary>A call inside its shard, with its request; used again and again.</summary>
internal sealed class RunningCall<TRequest, TReply> : RunningCall
{
    private readonly Action finish;
    private CallMethod<TRequest, TReply> method = null!;
    private TRequest request = default!;
    private ValueTaskAwaiter<TReply> reply;

    public RunningCall() => finish = FinishLater;

    protected override CallMethod MethodInfo => method;

    public void Prepare(CallMethod<TRequest, TReply> ownMethod, TRequest ownRequest) =>
        (method, request) = (ownMethod, ownRequest);

    protected override void Start()
    {
        try
        {
            var deadline = new Deadline(Line.Door.Time, DueMs);
            reply = method.InvokeAsync(Line.Host, Admission, Key, request, deadline, IsOfHost, IsForwarded, Token)
                .GetAwaiter();
        }
        catch (Exception failure)
        {
            Fail(failure);
            return;
        }
        if (reply.IsCompleted)
            Finish();
        else
            reply.UnsafeOnCompleted(finish);
    }

    private void FinishLater() => Finish(isInline: false);

    private void Finish() => Finish(IsInline);

    private void Finish(bool isInline)
    {
        TReply answer;
        try
        {
            answer = reply.GetResult();
        }
        catch (Exception failure)
        {
            Fail(failure);
            return;
        }
        End("ok");
        Line.Answer(Number, answer, Admission, isInline);
        Leave();
    }

    private void Fail(Exception failure)
    {
        var status = !Admission.MayRelease() ? CallStatus.Lost
            : IsCancelled && failure is OperationCanceledException ? CallStatus.Cancelled
            : CallStatus.HandlerFailed;
        End(status == CallStatus.HandlerFailed ? failure.GetType().Name : status.ToString());
        var refusal = HandlerFailures.Describe<TRequest>(failure, Line.Door.Options.Serializer);
        if (status == CallStatus.HandlerFailed && refusal.ErrorName is null)
        {
            Admission.NoteFailure();
            Line.Door.Log.HandlerFailed(failure, method.Name, Admission.Shard, Key);
        }
        Line.Refuse(Number, status, refusal, Admission);
        Leave();
    }

    private void Leave()
    {
        var own = method;
        Clear();
        (method, request, reply) = (null!, default!, default);
        if (TryReset())
            own.Return(this);
    }
}
