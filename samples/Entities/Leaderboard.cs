/// <summary>The best ten players of a game.</summary>
public sealed class Leaderboard : Entity<List<Score>>
{
    public void Submit(string player, long points) =>
        State = [.. State.Append(new(player, points)).OrderByDescending(one => one.Points).DistinctBy(one => one.Player).Take(10)];

    public void Reset() => ClearState();

    [ReadOnly]
    public List<Score> Top() => State;
}

public sealed record Score(string Player, long Points);
