using System.Text;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Hosting;
using Divvy.Client.Requests;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Calls.Server;

/// <summary>A call that was not let in at once: the shard is on its way here or away, or elsewhere. It waits, is sent
/// on, or is told where it belongs, as a request over HTTP is (docs/design/handoff.md, R15 to R17).</summary>
internal sealed class WaitingCall : OngoingCall
{
    private readonly ServerConnection line;
    private readonly uint number;
    private readonly CallMethod method;
    private readonly byte[] head;
    private readonly byte[] payload;
    private readonly ShardRequest request;

    public WaitingCall(ServerConnection line, uint number, CallMethod method, in CallHead head, byte[] payload)
    {
        (this.line, this.number, this.method, this.payload) = (line, number, method, payload);
        this.head = new byte[head.Length];
        head.Write(this.head);
        DueMs = line.Door.NowMs + head.LeftMs;
        var shard = new ShardId(Encoding.UTF8.GetString(head.Shard));
        request = new ShardRequest(
            shard, new Generation(head.Generation), new Revision(head.Revision), head.IsForwarded,
            MaxWait: TimeSpan.FromMilliseconds(head.LeftMs))
            .SentFrom(
                head.Within.IsEmpty ? null : Encoding.UTF8.GetString(head.Within), line.Host,
                head.HasKey ? KeyHash.Of(head.Key) : null);
    }

    private ShardHost Host => line.Host;

    public async Task RunAsync()
    {
        try
        {
            var admission = await Host.EnterAsync(request, Token).ConfigureAwait(false);
            if (admission.IsServed)
                Serve(admission);
            else if (admission.Kind == AdmitKind.Forward)
                await HandOffAsync(admission).ConfigureAwait(false);
            else if (admission.Kind == AdmitKind.Misdirected)
                Misdirect(admission);
            else
                Refuse(CallStatus.NotExecuted, ShardProblems.Describe(admission, Host));
        }
        catch (OperationCanceledException)
        {
            Refuse(
                CallStatus.NotExecuted,
                $"it waited too long for shard {request.Shard} at instance {Host.InstanceId}");
        }
    }

    private void Serve(ShardAdmission admission)
    {
        if (IsCancelled)
        {
            line.Forget(number);
            admission.Dispose();
            return;
        }
        if (line.Prepare(number, method, payload, admission, line.Door.PlaceOf(admission)) is not { } call)
        {
            line.Forget(number);
            return;
        }
        CallHead.TryRead(head, out var read, out _);
        call.DueMs = DueMs;
        call.Describe(read);
        line.Run(call, isInline: false);
    }

    /// <summary>To the next owner, once. The call is not inside the shard here (R13).</summary>
    private async Task HandOffAsync(ShardAdmission admission)
    {
        if (ForwardTarget.NextOwner(admission, request.Revision) is not { } target)
        {
            Misdirect(admission);
            return;
        }
        var call = new RelayedCall { DueMs = DueMs };
        CallStatus status;
        var reason = "its connection broke";
        try
        {
            var next = await line.Door.Peers.ConnectAsync(target.Address, Token).ConfigureAwait(false);
            status = await Send(next, call, target).ConfigureAwait(false);
        }
        catch (HttpRequestException failure)
        {
            status = CallStatus.NotSent;
            reason = failure.SafeMessage();
        }
        await call.Cancellation.DisposeAsync().ConfigureAwait(false);
        // A next owner that lags behind would send the caller back here (C12).
        var isRefused = status == CallStatus.Misdirected && call.Refusal!.Revision < admission.Revision.Value;
        if (status < CallStatus.NotSent && !isRefused)
        {
            line.Forget(number);
            line.Relay(number, status == CallStatus.Stale ? CallStatus.NotExecuted : status, call.Body);
        }
        else if ((isRefused || status == CallStatus.NotSent) && Host.TryEnter(admission.Shard) is { } own)
        {
            // The move was given up, or the shard has come back, while the other instance let the call wait.
            Serve(own);
        }
        else if (isRefused)
        {
            Misdirect(admission);
        }
        else
        {
            if (status == CallStatus.NotSent)
                Host.ForwardingFailed(admission.Shard);
            Refuse(
                status == CallStatus.NotSent ? CallStatus.NotExecuted : CallStatus.Interrupted,
                $"shard {admission.Shard} is moving from {Host.InstanceId} to {target.Address}, but {reason}");
        }
    }

    private ValueTask<CallStatus> Send(CallConnection next, RelayedCall call, ForwardTarget target)
    {
        CallHead.TryRead(head, out var read, out _);
        var forwarded = new CallHead
        {
            IsForwarded = true,
            HasKey = read.HasKey,
            LeftMs = (uint)Math.Clamp(DueMs - line.Door.NowMs, 0, uint.MaxValue),
            Generation = target.Generation.Value,
            Revision = target.Revision.Value,
            Shard = read.Shard,
            Method = read.Method,
            Key = read.Key,
            Trace = read.Trace,
            Within = read.Within,
        };
        return next.SendAsync(call, forwarded, payload, Token);
    }

    private void Misdirect(ShardAdmission admission)
    {
        line.Forget(number);
        line.Refuse(number, CallStatus.Misdirected, Hint(admission, Host));
    }

    /// <summary>What this instance knows of where the shard is.</summary>
    public static CallRefusal Hint(ShardAdmission admission, ShardHost host) => new(
        $"shard {admission.Shard} is not at instance {host.InstanceId}", admission.Revision.Value,
        admission.Generation.Value, admission.Owner?.Instance.Value, admission.HintedAddress);

    private void Refuse(CallStatus status, string detail)
    {
        line.Forget(number);
        line.Refuse(number, status, new CallRefusal(detail));
    }
}
