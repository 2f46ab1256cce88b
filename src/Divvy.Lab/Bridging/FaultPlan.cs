namespace Divvy.Lab.Bridging;

/// <summary>Which faults there are, and their odds. The odds are those of etcd's bridge, where "none" is always one of
/// the choices: with one fault and a rate of 1, half of the connections stay whole. Pure.</summary>
internal sealed record FaultPlan
{
    public IReadOnlyList<AcceptFault> OfAccepts { get; init; } = [];

    public IReadOnlyList<ConnectionFault> OfConnections { get; init; } = [];

    /// <summary>The share of connections for which there is a choice.</summary>
    public double Rate { get; init; }

    public TimeSpan TxDelay { get; init; }

    public TimeSpan RxDelay { get; init; }

    public bool Reorders { get; init; }

    public AcceptFault ForAccept(Random random) => OfAccepts.ElementAtOrDefault(random.Next(OfAccepts.Count + 1));

    public ConnectionFault ForConnection(Random random) => random.NextDouble() < Rate
        ? OfConnections.ElementAtOrDefault(random.Next(OfConnections.Count + 1))
        : ConnectionFault.None;

    /// <summary>What a fault does on the way to the server, and back.</summary>
    public (LaneFault Tx, LaneFault Rx) Lanes(ConnectionFault fault)
    {
        var whole = new LaneFault { Reorders = Reorders };
        var lost = whole with { LossChance = 1 };
        return fault switch
        {
            ConnectionFault.Blackhole => (lost, lost),
            ConnectionFault.WriteRemoteOnly => (whole, lost),
            ConnectionFault.ReadRemoteOnly => (lost, whole),
            ConnectionFault.RandomBlackhole => (whole with { LossChance = 0.1 }, whole with { LossChance = 0.1 }),
            ConnectionFault.CorruptSend => (whole with { Corrupts = true }, whole),
            ConnectionFault.CorruptReceive => (whole, whole with { Corrupts = true }),
            ConnectionFault.Delay => (whole with { Pause = TxDelay }, whole with { Pause = RxDelay }),
            _ => (whole, whole),
        };
    }
}
