using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Http2;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking.Watching;

/// <summary>A stream of like watchers that is awaited until each has had so many events. Called back under the lock of
/// its channel.</summary>
internal sealed class CountedWatch(long expected) : ICallReceiver
{
    private readonly TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long received;

    /// <exception cref="RpcException">The stream ended before, or a watcher was cancelled.</exception>
    public static async Task RunAsync(
        CallChannel channel, WatchCreateRequest watcher, int watchers, int events, CancellationToken cancellationToken)
    {
        var watch = new CountedWatch((long)watchers * events);
        var stream = new ClientStream(watch);
        var request = new WatchRequest { CreateRequest = watcher }.ToByteArray();
        if (!channel.Start(stream, EtcdMethods.Watch.Path, request, isOnly: false))
            throw new RpcException(RpcStatusCode.Unavailable, $"{channel.Target}: the connection is closed");
        try
        {
            for (var made = 1; made < watchers && !watch.done.Task.IsCompleted; made++)
                channel.Write(stream, request);
            await watch.done.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            channel.Cancel(stream);
        }
    }

    public void OnMessage(ReadOnlySpan<byte> message)
    {
        var response = new WatchResponseReader(message);
        if (response.IsCanceled)
            OnEnd(new CallStatus(RpcStatusCode.Cancelled, $"a watcher was cancelled: {response.CancelReason}"));
        while (response.NextEvent())
            received++;
        if (received >= expected)
            done.TrySetResult();
    }

    public void OnEnd(CallStatus status) => done.TrySetException(status.IsOk
        ? new RpcException(RpcStatusCode.Unavailable, "the server ended a watch stream")
        : new RpcException(status.Code, status.Message));
}
