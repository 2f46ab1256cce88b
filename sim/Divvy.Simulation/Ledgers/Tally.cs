using Divvy.Entities;

namespace Divvy.Simulation.Ledgers;

/// <summary>An entity that is projected. The value 0 deletes it.</summary>
internal sealed class Tally : Entity<int>
{
    public void Set(int value)
    {
        State = value;
        if (value == 0)
            ClearState();
    }

    [ReadOnly]
    public int Read() => State;
}
