namespace Divvy.Deadly;

public sealed class Worker(Bugs bugs, EntityClient entities) : Entity<int>
{
    public void Start(string kind)
    {
        State++;
        if (kind is "message")
            Send<Worker>(Key).Work();
        if (kind is "timer")
            Schedule<Worker>("soon", TimeSpan.FromMilliseconds(100)).Work();
        if (kind is "effect")
            Run<Outside>().Fetch(Key);
        if (kind is "nested")
            Send<Worker>($"caller-of-{Key}").Relay(Key);
    }

    public void Work() => bugs.Pass(Key);

    /// <summary>It is running at every crash that its callee causes.</summary>
    [RetryPolicy(For = "1h", MaxDelay = "1s")]
    public async Task Relay(string callee) => await entities.Get<Worker>(callee).WorkAsync();

    public void Count() => State++;
}
