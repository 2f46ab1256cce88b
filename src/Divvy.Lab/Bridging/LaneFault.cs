namespace Divvy.Lab.Bridging;

/// <summary>What is done to the bytes of one direction of one connection. Sizes and times are those of etcd's bridge.
/// Pure.</summary>
internal sealed record LaneFault
{
    private const int BytesPerCorruption = 16 * 1024;
    private static readonly TimeSpan round = TimeSpan.FromMilliseconds(100);

    /// <summary>That a read is lost, and with it all later ones.</summary>
    public double LossChance { get; init; }

    public bool Corrupts { get; init; }

    /// <summary>After each read. Nothing is read meanwhile, so it throttles as well.</summary>
    public TimeSpan Pause { get; init; }

    /// <summary>Bytes leave in rounds, the connections of a round in any order, in small packets.</summary>
    public bool Reorders { get; init; }

    public int ReadBytes => Pause > TimeSpan.Zero || LossChance > 0 ? 4096 : 64 * 1024;

    public int PacketBytes => Reorders ? 32 : int.MaxValue;

    public void Damage(Span<byte> bytes, Random random)
    {
        for (var at = 0; Corrupts && at < bytes.Length; at++)
        {
            if (random.Next(BytesPerCorruption) == 0)
                bytes[at]++;
        }
    }

    /// <summary>When what is read now sets out.</summary>
    public TimeSpan Departure(TimeSpan now, Random random) =>
        Reorders ? round * (Math.Floor(now / round) + 1 + (random.NextDouble() / 10)) : now;
}
