using System.Runtime.InteropServices;

namespace Divvy.Coordination.History.Series;

/// <summary>The requests of one interval, as a ring stores them.</summary>
[StructLayout(LayoutKind.Auto)]
internal record struct TrafficPoint
{
    /// <summary>How many numbers <see cref="Write"/> produces.</summary>
    public const int Width = 7;

    /// <summary>Unix time divided by the length of the interval.</summary>
    public uint Slot { get; init; }

    /// <summary>Requests that ended at an owner or a gateway, including the errors.</summary>
    public uint Requests { get; set; }

    public uint Errors { get; set; }

    public uint Unanswered { get; set; }

    /// <summary>How many seconds of the interval were reported. 0: the point is empty.</summary>
    public ushort Seconds { get; set; }

    /// <summary>A latency bucket.</summary>
    public byte P50 { get; set; }

    /// <inheritdoc cref="P50"/>
    public byte P99 { get; set; }

    public static TrafficPoint Read(IList<uint> numbers, int at) => new()
    {
        Slot = numbers[at],
        Requests = numbers[at + 1],
        Errors = numbers[at + 2],
        Unanswered = numbers[at + 3],
        Seconds = (ushort)numbers[at + 4],
        P50 = (byte)numbers[at + 5],
        P99 = (byte)numbers[at + 6],
    };

    public readonly uint[] Write() => [Slot, Requests, Errors, Unanswered, Seconds, P50, P99];
}
