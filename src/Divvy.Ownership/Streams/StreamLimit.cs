using Divvy.Rpc;

namespace Divvy.Ownership.Streams;

/// <summary>Lets so many streams in, and ends all of them when the server stops. Thread-safe.</summary>
internal sealed class StreamLimit(int most) : IDisposable
{
    private readonly CancellationTokenSource stopping = new();
    private int count;
    private volatile string? cause;

    public CancellationToken Stopping => stopping.Token;

    /// <summary>Takes a place; disposing what is returned gives it back.
    /// <exception cref="RpcException">There is none, or the streams were stopped for a cause.</exception></summary>
    /// <param name="ifStopped">The status of the latter.</param>
    public IDisposable Enter(RpcStatusCode ifStopped = RpcStatusCode.Unavailable)
    {
        if (cause is not null)
            throw new RpcException(ifStopped, cause);
        if (Interlocked.Increment(ref count) <= most)
            return new Place(this);
        Interlocked.Decrement(ref count);
        throw new RpcException(
            RpcStatusCode.ResourceExhausted, $"this server carries {most} streams already: connect to another");
    }

    public Task StopAsync() => stopping.CancelAsync();

    /// <summary>Ends all streams, and rejects later ones with this message.</summary>
    public Task StopAsync(string message)
    {
        cause = message;
        return StopAsync();
    }

    public void Dispose() => stopping.Dispose();

    private sealed class Place(StreamLimit limit) : IDisposable
    {
        private StreamLimit? owner = limit;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref owner, null) is { } held)
                Interlocked.Decrement(ref held.count);
        }
    }
}
