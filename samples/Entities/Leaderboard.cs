/// <summary>The best score of each player of a game, however many there are.</summary>
public sealed class Leaderboard : Entity
{
    private EntityDictionary<string, long?> Best => GetDictionary<string, long?>("best");

    private EntityDictionary<(long Points, string Player), bool> Ranking => GetDictionary<(long, string), bool>("ranking");

    public async Task Submit(string player, long points)
    {
        var best = await Best.GetValueOrDefaultAsync(player);
        if (best >= points)
            return;
        await Ranking.RemoveAsync((best ?? 0, player));
        await Ranking.SetAsync((points, player), true);
        await Best.SetAsync(player, points);
    }

    public void Reset() => DeleteEntity();

    [ReadOnly]
    public async Task<List<Score>> Top() =>
        await Ranking.Reverse().Take(10).Select(one => new Score(one.Key.Player, one.Key.Points)).ToListAsync();
}

public sealed record Score(string Player, long Points);
