/// <summary>A device's last position. It counts as offline after five minutes of silence.</summary>
public sealed class Tracker : Entity<Position>
{
    public void Report(double latitude, double longitude)
    {
        State = new() { Latitude = latitude, Longitude = longitude, IsOnline = true };
        Schedule<Tracker>("silence", TimeSpan.FromMinutes(5)).GoOffline();
    }

    public void GoOffline() => State.IsOnline = false;

    [ReadOnly]
    public Position Find() => State;
}

public sealed record Position
{
    public double Latitude { get; set; }
    public double Longitude { get; set; }
    public bool IsOnline { get; set; }
}
