namespace Divvy.Entities;

/// <summary>The waits of one run of a request's handler that have ended without an outcome. While there is one, the
/// response is not final, and a repeat must wait again (E38 in docs/design/entities.md). Thread-safe.</summary>
internal sealed class OpenWaits
{
    private readonly HashSet<SharedPolls.Question> open = [];
    private volatile int outcomes;

    public bool IsAnyOpen
    {
        get
        {
            lock (open)
                return open.Count > 0;
        }
    }

    /// <summary>A change has followed such a wait. It may depend on that end, so a repeat cannot get another.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>How many waits have had an outcome.</summary>
    public int Outcomes => outcomes;

    public void NoteOutcome(SharedPolls.Question question)
    {
        lock (open)
        {
            open.Remove(question);
            outcomes++;
        }
    }

    public void NoteOpen(SharedPolls.Question question)
    {
        lock (open)
            open.Add(question);
    }

    public void NoteChange()
    {
        lock (open)
        {
            IsSettled |= open.Count > 0;
            open.Clear();
        }
    }
}
