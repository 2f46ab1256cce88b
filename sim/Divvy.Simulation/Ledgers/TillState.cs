namespace Divvy.Simulation.Ledgers;

/// <summary>What has taken effect in a <see cref="Till"/>.</summary>
internal sealed class TillState
{
    /// <summary>The effect of each operation that has been started.</summary>
    public Dictionary<int, Guid> Charges { get; set; } = [];

    /// <summary>The charges and loans whose outcome has not arrived.</summary>
    public List<int> Open { get; set; } = [];

    public int Announced { get; set; }

    public int Confirmed { get; set; }

    /// <summary>Broken rules, each after its checker's name and a colon.</summary>
    public List<string> Faults { get; set; } = [];
}
