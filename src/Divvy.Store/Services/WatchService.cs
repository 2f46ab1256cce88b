using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc.Watching;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Failpoints;
using Divvy.Store.Node;
using Divvy.Store.Replication;

namespace Divvy.Store.Services;

/// <summary>etcdserverpb.Watch. Each call has a loop that reads requests and one that sends what the hub has ready;
/// when either ends, so does the call. A client that does not read stops its own sending loop and nothing
/// else.</summary>
internal sealed class WatchService(
    WatchSessions watches,
    CallerResolver callers,
    HeaderFactory headers,
    MemberOptions options,
    TimeProvider time,
    CancellationToken stopping)
{
    /// <summary>Messages taken from the hub at a time.</summary>
    private const int SendBatch = 1024;

    /// <summary>What etcd adds to the largest request to get the largest message that it fragments at.</summary>
    private const int MessageOverheadBytes = 512 * 1024;

    /// <summary>A stream that has just served many watchers rests, so that their next revisions share responses.
    /// </summary>
    private static readonly TimeSpan fanOutPause = TimeSpan.FromMilliseconds(5);

    private readonly Failpoint beforeSend = options.Instruments.Points.BeforeWatchSend;

    public void MapTo(GatedServices services) => services.Duplex(EtcdMethods.Watch, WatchAsync);

    private async ValueTask WatchAsync(
        IRpcReader<WatchRequest> requests, IRpcWriter<WatchResponse> responses, RpcServerContext context)
    {
        using var session = watches.Open();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        var reading = ReadAsync(session, requests, context, linked.Token);
        var sending = SendAsync(session, responses, linked.Token);
        await Task.WhenAny(reading, sending).ConfigureAwait(false);
        await linked.CancelAsync().ConfigureAwait(false);
        try
        {
            await Task.WhenAll(reading, sending).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw EtcdErrors.Stopped();
        }
    }

    private async Task ReadAsync(
        WatchSession session,
        IRpcReader<WatchRequest> requests,
        RpcServerContext context,
        CancellationToken cancellationToken)
    {
        while (await requests.ReadAsync(cancellationToken).ConfigureAwait(false) is { } request)
        {
            while (!session.Stream.AcceptsRequests)
                await session.Room.WaitAsync(cancellationToken).ConfigureAwait(false);
            await HandleAsync(session, request, context).ConfigureAwait(false);
        }
        // A client that half-closes has said all it wants to say, and goes on listening.
        await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask HandleAsync(WatchSession session, WatchRequest request, RpcServerContext context)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                await CreateAsync(session, request.CreateRequest.ToSpec(), context).ConfigureAwait(false);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                watches.OnStream(session, request.CancelRequest.WatchId, static (stream, id) => stream.Cancel(id));
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                watches.OnStream(session, 0, static (stream, _) => stream.RequestProgress());
                break;
            default:
                // etcd passes over a request without a content.
                break;
        }
    }

    /// <summary>Rights are looked at when a watch is created and not again, as in etcd.</summary>
    private async ValueTask CreateAsync(WatchSession session, WatchSpec spec, RpcServerContext context)
    {
        var refusal = await CheckAsync(spec, context).ConfigureAwait(false);
        if (refusal == WatchRefusal.None)
            watches.OnStream(session, spec, static (stream, wanted) => stream.Create(wanted));
        else
            watches.OnStream(session, refusal, static (stream, reason) => stream.Refuse(reason));
    }

    private async ValueTask<WatchRefusal> CheckAsync(WatchSpec spec, RpcServerContext context)
    {
        try
        {
            var outcome = await callers.AskAsync(
                static (rights, caller, keys) => rights.AuthorizeRead(caller, keys),
                spec.Keys,
                context).ConfigureAwait(false);
            return outcome switch
            {
                AuthOutcome.Ok => WatchRefusal.None,
                AuthOutcome.UserNameEmpty => WatchRefusal.UserNameEmpty,
                AuthOutcome.OldRevision => WatchRefusal.OldAuthRevision,
                _ => WatchRefusal.PermissionDenied,
            };
        }
        catch (RpcException unknown) when (unknown.Code == RpcStatusCode.Unauthenticated)
        {
            return WatchRefusal.InvalidToken;
        }
    }

    private async Task SendAsync(
        WatchSession session, IRpcWriter<WatchResponse> responses, CancellationToken cancellationToken)
    {
        var messages = new List<WatchMessage>();
        var mapping = new WatchResponses(headers.At, options.MaxRequestBytes + MessageOverheadBytes);
        while (true)
        {
            await session.Signal.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (session.IsAbandoned)
                throw ReplicaErrors.StateReplaced();
            List<WatchResponse> answers;
            bool more;
            do
            {
                messages.Clear();
                more = watches.Take(session, messages, SendBatch);
                session.Room.Set();
                answers = mapping.From(messages);
                foreach (var answer in answers)
                {
                    if (answer.Events.Count > 0)
                        options.Metrics.Watches.Sent(answer.Events.Count);
                    beforeSend.Hit();
                }
                await responses.WriteAsync(answers, cancellationToken).ConfigureAwait(false);
            }
            while (more);
            if (answers.Count >= WatchResponses.Backlog && watches.HasThreads)
                await Task.Delay(fanOutPause, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
