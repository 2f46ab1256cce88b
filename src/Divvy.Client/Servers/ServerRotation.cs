using Divvy.Rpc;
using Divvy.Rpc.Client;

namespace Divvy.Client.Servers;

/// <summary>Which server to use, and how long to wait before the next attempt. After a failure the next server is
/// tried, immediately as long as there is one that was not tried in this round.</summary>
/// <remarks>A loop that has the rotation to itself lets it count the failures. Concurrent calls count their own, and
/// use only <see cref="Position"/> and <see cref="MoveOn(int, int)"/>, which are thread-safe.</remarks>
/// <param name="servers">The servers.</param>
/// <param name="backoff">The delay after this many failed rounds, from 1.</param>
/// <param name="first">The position of the first server to try.</param>
internal sealed class ServerRotation(ServerChannels servers, Func<int, TimeSpan> backoff, int first = 0)
{
    private int position = first;
    private int loopFailures;

    /// <summary>With exponential backoff. By default it begins at a random server, so that a cluster shares the
    /// streams of its clients.</summary>
    public ServerRotation(ServerChannels servers, TimeSpan minDelay, TimeSpan maxDelay, Random dice, int? first = null)
        : this(
            servers, round => RetryBackoff.Pause(round, minDelay, maxDelay, dice.NextDouble()),
            first ?? dice.Next(servers.Count))
    {
    }

    public int Position => Volatile.Read(ref position);

    public IRpcChannel Current => servers[Position];

    public void Succeeded() => loopFailures = 0;

    /// <summary>Moves to the next server and returns how long to wait before using it.</summary>
    public TimeSpan MoveOn() => MoveOn(Position, ++loopFailures);

    /// <summary>The same for one of several calls. Calls that fail on the same server move on only once.</summary>
    /// <param name="failed">The position of the server that has failed.</param>
    /// <param name="failures">How many attempts of this call have failed, from 1.</param>
    public TimeSpan MoveOn(int failed, int failures)
    {
        Interlocked.CompareExchange(ref position, (failed + 1) % servers.Count, failed);
        return failures % servers.Count == 0 ? backoff(failures / servers.Count) : TimeSpan.Zero;
    }

    /// <summary>As <see cref="MoveOn()"/>, when the response came from the store, so that every server would give it:
    /// as if all had been asked.</summary>
    public TimeSpan MoveOnFromAll()
    {
        loopFailures += servers.Count - 1 - (loopFailures % servers.Count);
        return MoveOn();
    }
}
