/// <summary>A user's reminders. Each appears once in the user's room.</summary>
public sealed class Reminders : Entity
{
    public void Set(string name, DateTimeOffset at, string text) => Schedule<Reminders>(name, at).Remind(text);

    public void Cancel(string name) => CancelTimer(name);

    public void Remind(string text) => Send<Room>(Key).Say("reminder", text);
}
