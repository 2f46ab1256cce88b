namespace Divvy.Client.Calls.Connections;

/// <summary>An end of a line, as its <see cref="Ticker"/> sees it.</summary>
internal interface ITicked
{
    /// <summary>Ends what is overdue. False: nothing is under way.</summary>
    bool Tick(long nowMs);
}
