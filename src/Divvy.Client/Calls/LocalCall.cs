using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Server;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Overload;
using Divvy.Client.Requests;
using Divvy.Core.Hosting;
using Divvy.Core.Routing;

namespace Divvy.Client.Calls;

/// <summary>A call whose owner is this very process: the same rules and copies, without a connection.</summary>
internal static class LocalCall
{
    /// <summary>Leaves reply, refusal or failure in the call.</summary>
    public static async ValueTask<CallStatus> RunAsync<TRequest, TReply>(
        CallEndpoint door,
        CallMethod<TRequest, TReply> method,
        RouteEntry entry,
        string? key,
        TRequest request,
        TypedCall<TReply> call,
        TimeSpan left,
        CancellationToken cancellationToken)
    {
        if (method.TryCopyRequest(ref request, door.Options) is { } invalid)
            return RejectRequest(call, invalid, door.Options);
        if (method.IsGuarded && await door.AuthorizeLocalAsync().ConfigureAwait(false) is var rights
            && method.FindDenial(rights, isForwarded: false, request) is not null
            && await door.AuthorizeLocalAsync(wasDenied: true).ConfigureAwait(false) is var latest
            && method.FindDenial(latest, isForwarded: false, request) is { } denial)
        {
            call.Refuse(new CallRefusal(denial));
            return CallStatus.Forbidden;
        }
        var dueMs = door.NowMs + (long)left.TotalMilliseconds;
        var admission = door.Host.TryEnter(entry.Shard);
        if (admission is null)
        {
            var asked = new ShardRequest(entry.Shard, entry.Generation, entry.Revision, MaxWait: left);
            admission = await door.Host.EnterAsync(
                asked.SentFrom(ShardScope.Current, door.Host, key), cancellationToken)
                .ConfigureAwait(false);
        }
        if (!admission.IsServed)
            return RejectUnserved(call, admission, door.Host);
        if (key is not null)
            admission.Note(key);
        left = TimeSpan.FromMilliseconds(Math.Max(1, dueMs - door.NowMs));
        var ending = CreateEnding(request, left, door);
        var running = HandleAsync(door, method, admission, key, request, dueMs, ending, cancellationToken);
        try
        {
            var reply = running.IsCompletedSuccessfully
                ? running.Result
                : await WaitAsync(running.AsTask(), dueMs, door, cancellationToken).ConfigureAwait(false);
            if (method.TryCopyReply(ref reply, door.Options) is { } failure)
                return RejectReply(call, failure, door.Options);
            call.Reply = reply;
            return CallStatus.Ok;
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException
            and not OwnershipLostException && !cancellationToken.IsCancellationRequested
            && dueMs - door.NowMs <= Ticker.Period.TotalMilliseconds)
        {
            ending.CancelSafely(door.Log);
            return CallStatus.Expired;
        }
        catch (OwnershipLostException)
        {
            call.Refuse(new CallRefusal("this instance lost the shard while the handler ran"));
            return CallStatus.Lost;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            call.Failure = failure;
            call.Refuse(HandlerFailures.Describe<TRequest>(failure, door.Options.Serializer));
            if (call.Refusal!.ErrorName is null)
                door.Log.HandlerFailed(failure, method.Name, entry.Shard, key);
            return CallStatus.HandlerFailed;
        }
    }

    /// <summary>Creates the source of the handler's token. Divvy's own handlers never block on that token, so the timer
    /// of the caller's wait is enough for them.</summary>
    private static CancellationTokenSource CreateEnding<TRequest>(TRequest request, TimeSpan left, CallEndpoint door) =>
        request is IProtocolMessage ? new CancellationTokenSource() : new SafeTimeout(left, door.Time, door.Log);

    private static Task<T> WaitAsync<T>(Task<T> running, long dueMs, CallEndpoint door, CancellationToken token) =>
        running.WaitAsync(TimeSpan.FromMilliseconds(Math.Max(0, dueMs - door.NowMs)), door.Time, token);

    private static CallStatus RejectUnserved(PendingCall call, ShardAdmission admission, ShardHost host)
    {
        call.Refuse(WaitingCall.Hint(admission, host));
        var isElsewhere = admission.Kind is AdmitKind.Forward or AdmitKind.Misdirected;
        return isElsewhere ? CallStatus.Misdirected : CallStatus.NotExecuted;
    }

    private static CallStatus RejectRequest(PendingCall call, CopyFailure failure, ShardCallOptions options)
    {
        call.Failure = failure.Cause ?? new ArgumentException(
            $"it has {failure.Bytes} bytes, and the instance accepts {options.MaxMessageBytes}");
        return failure.Cause is null ? CallStatus.RequestTooLarge : CallStatus.InvalidRequest;
    }

    private static CallStatus RejectReply(PendingCall call, CopyFailure failure, ShardCallOptions options)
    {
        call.Failure = failure.Cause;
        var (status, detail) = failure switch
        {
            { Cause: null } => (
                CallStatus.ReplyTooLarge,
                $"it has {failure.Bytes} bytes, and the caller accepts {options.MaxMessageBytes}"),
            { Bytes: null } => (
                CallStatus.HandlerFailed, $"its reply cannot be written: {failure.Cause.SafeMessage()}"),
            _ => (CallStatus.InvalidReply, failure.Cause.SafeMessage()),
        };
        call.Refuse(new CallRefusal(detail));
        return status;
    }

    private static void Cancel(object? source) => ((CancellationTokenSource)source!).CancelSafely();

    /// <summary>Stays in the shard until the handler has ended, whether or not somebody waits for it.</summary>
    private static async ValueTask<TReply> HandleAsync<TRequest, TReply>(
        CallEndpoint door,
        CallMethod<TRequest, TReply> method,
        ShardAdmission admission,
        string? key,
        TRequest request,
        long dueMs,
        CancellationTokenSource ending,
        CancellationToken cancellationToken)
    {
        using (admission)
        using (ending)
        {
            using var whenLost = admission.OwnershipEnded.UnsafeRegister(Cancel, ending);
            using var whenCancelled = cancellationToken.UnsafeRegister(Cancel, ending);
            door.Host.EnterScope(ShardScope.Current, admission);
            try
            {
                var deadline = new Deadline(door.Time, dueMs);
                var reply = await method
                    .InvokeAsync(
                        door.Host, admission, key, request, deadline, isOfHost: true, isForwarded: false, ending.Token)
                    .ConfigureAwait(false);
                return admission.MayRelease() ? reply : throw new OwnershipLostException(admission.Shard);
            }
            catch (Exception failure) when (failure is not OwnershipLostException && !admission.MayRelease())
            {
                throw new OwnershipLostException(admission.Shard);
            }
            catch (Exception failure) when (!ending.IsCancellationRequested
                && failure is not (OwnershipLostException or ShardCallException { ErrorName: not null }))
            {
                admission.NoteFailure();
                throw;
            }
        }
    }
}
