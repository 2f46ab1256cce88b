namespace Divvy.Deadly;

public sealed class Outside(Bugs bugs) : Effect
{
    /// <summary>It is slow, so some innocent effects are running at every crash.</summary>
    public async Task Fetch(string key)
    {
        await Task.Delay(200);
        bugs.Pass(key);
    }
}
