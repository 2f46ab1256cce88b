namespace Divvy.Simulation.Ledgers;

/// <summary>What has taken effect in a <see cref="Ledger"/>.</summary>
internal sealed class LedgerState
{
    public List<int> Applied { get; set; } = [];

    /// <summary>What the ledger has told another one, by operation.</summary>
    public Dictionary<int, string> Asked { get; set; } = [];

    public List<(int Operation, string Note)> Noted { get; set; } = [];

    public int Worked { get; set; }

    public Dictionary<string, int> Sent { get; set; } = [];

    public Dictionary<string, int> Heard { get; set; } = [];

    public Dictionary<string, DateTimeOffset> Armed { get; set; } = [];

    /// <summary>Broken rules, each after its checker's name and a colon.</summary>
    public List<string> Faults { get; set; } = [];
}
