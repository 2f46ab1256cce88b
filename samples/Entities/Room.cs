/// <summary>A chat room. Its listeners can be connected to any instance.</summary>
public sealed class Room : Entity<int, Line>
{
    public int Say(string user, string text)
    {
        Publish(new(user, text));
        return ++State;
    }
}

public sealed record Line(string User, string Text);
