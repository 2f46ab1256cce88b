using System.Diagnostics;
using Divvy.Lab.Benchmarking.Http2;

namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>One client of a load: a request, and when it has ended the next.</summary>
internal abstract class LoadClient(LoadRun run)
{
    private long index;

    /// <summary>The number of the request that was taken.</summary>
    protected long Index => index;

    /// <summary>When it was sent, as a <see cref="Stopwatch"/> timestamp.</summary>
    protected long Started { get; set; }

    /// <summary>Takes the next request of the run, if there is one.</summary>
    public void Next()
    {
        if (!run.TryTake(out index))
            run.OnClientDone();
        else if (run.Pacer is { } pacer)
            pacer.Enqueue(this);
        else
            Send();
    }

    /// <summary>Sends the request that was taken; waits for a connection if there is none.</summary>
    public abstract void Send();

    /// <summary>There is no way to the server any more; the request that was taken is lost.</summary>
    public void GiveUp(CallStatus status)
    {
        run.RecorderOf(index).Record(Started, Started, status);
        run.OnClientDone();
    }

    /// <summary>The request that was taken has ended, sent or not.</summary>
    public void OnEnd(CallStatus status)
    {
        run.RecorderOf(index).Record(Started, Stopwatch.GetTimestamp(), status);
        Next();
    }
}
