namespace Divvy.Exploration.Theater;

public sealed record BookingState
{
    public string Address { get; init; } = "";

    public int Seats { get; init; }

    public string Status { get; init; } = "";
}
