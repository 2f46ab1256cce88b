namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity whose outcome is an event, without a change of its state.</summary>
public sealed class Herald(Script script) : Entity<int, string>
{
    public void Announce() => Publish("news");

    [Awaitable]
    public async Task<long?> Announced()
    {
        await script.RunAsync("announced", default);
        return LastEvent > 0 ? LastEvent : null;
    }
}
