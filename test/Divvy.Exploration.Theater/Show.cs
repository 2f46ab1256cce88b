using Divvy.Entities;

namespace Divvy.Exploration.Theater;

/// <summary>Counts the seats that are taken.</summary>
public sealed class Show : Entity<int>
{
    public void Take(int seats) => State += seats;

    [ReadOnly]
    public int Taken() => State;
}
