using Divvy.Consensus.Mvcc.Watching;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>The watch streams that are open on this member: runs requests on them, and wakes the senders of those that
/// have news.</summary>
internal sealed class WatchSessions(GuardedState state, Replica replica)
{
    private readonly Dictionary<long, WatchSession> sessions = [];

    /// <summary>The watchers that are behind, going on.</summary>
    public SideWork Syncing { get; } = new(replica.RunsInline);

    /// <summary>False for a store in memory, which does everything at once.</summary>
    public bool HasThreads => !replica.RunsInline;

    public WatchSession Open()
    {
        lock (state.Gate)
        {
            var session = new WatchSession(this, state.Machine.Watches.OpenStream(replica.Now));
            sessions.Add(session.Stream.Id, session);
            return session;
        }
    }

    public void Close(WatchSession session)
    {
        lock (state.Gate)
        {
            session.Stream.Close();
            if (sessions.GetValueOrDefault(session.Stream.Id) == session)
                sessions.Remove(session.Stream.Id);
        }
    }

    /// <summary>Runs a request on a watch stream.</summary>
    public void OnStream<TState>(WatchSession session, TState argument, Action<WatchStream, TState> request)
    {
        lock (state.Gate)
        {
            request(session.Stream, argument);
            WakeSenders();
        }
    }

    /// <summary>Takes what a watch stream has to send; true when there is more.</summary>
    public bool Take(WatchSession session, List<WatchMessage> into, int limit)
    {
        lock (state.Gate)
            return session.Stream.Take(into, limit);
    }

    /// <summary>Lets watchers that are behind go on, and sends the progress that is due. Only the former, or a
    /// failpoint, takes long enough to be worth waking another thread.</summary>
    public void Poll()
    {
        lock (state.Gate)
        {
            if (state.Machine.Watches.UnsyncedCount == 0 && replica.Points.BeforeWatchSync.Terms.Length == 0)
            {
                PollStreams();
                return;
            }
        }

        Syncing.Begin(Sync);
    }

    /// <summary>Resumes the senders of the streams that have news. They resume on the pool, so none runs under the
    /// lock, which is held.</summary>
    public void WakeSenders()
    {
        foreach (var stream in state.Machine.Watches.TakeSignaled())
            sessions.GetValueOrDefault(stream.Id)?.Signal.Set();
    }

    /// <summary>Ends all streams, as the state they watch is about to be replaced. The lock is held.</summary>
    public void AbandonAll()
    {
        foreach (var session in sessions.Values)
            session.Abandon();
        sessions.Clear();
    }

    private void Sync()
    {
        replica.Points.BeforeWatchSync.Hit();
        lock (state.Gate)
            PollStreams();
    }

    private void PollStreams()
    {
        state.Machine.Watches.Poll(replica.Now);
        WakeSenders();
    }
}
