/// <summary>Allows ten requests in any minute, across all instances.</summary>
public sealed class Limiter : Entity<List<DateTimeOffset>>
{
    public bool TryEnter()
    {
        State.RemoveAll(time => time <= Now.AddMinutes(-1));
        if (State.Count == 10)
            return false;
        State.Add(Now);
        return true;
    }
}
