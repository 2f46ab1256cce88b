/// <summary>A chat room with its whole history. Its listeners can be connected to any instance.</summary>
public sealed class Room : Entity<int, Line>
{
    private EntityList<Line> History => GetList<Line>("history");

    public async Task<int> Say(string user, string text)
    {
        await History.AddAsync(new(user, text));
        Publish(new(user, text));
        return ++State;
    }

    /// <summary>The 50 lines before a position, the newest first. The key of the last one is the next position.</summary>
    [ReadOnly]
    public async Task<List<KeyValuePair<long, Line>>> Scroll(long before) =>
        await History.Before(before).Reverse().Take(50).ToListAsync();
}

public sealed record Line(string User, string Text);
