/// <summary>A cart that empties itself a day after its last change.</summary>
public sealed class Cart : Entity<Dictionary<string, int>>
{
    public void Add(string item, int count = 1)
    {
        State[item] = State.GetValueOrDefault(item) + count;
        Schedule<Cart>("abandoned", TimeSpan.FromDays(1)).Clear();
    }

    public void Clear() => ClearState();

    [ReadOnly]
    public Dictionary<string, int> Items() => State;
}
