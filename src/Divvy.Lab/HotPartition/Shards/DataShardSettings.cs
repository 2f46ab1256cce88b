using Divvy.Commands.Parsing;

namespace Divvy.Lab.HotPartition.Shards;

/// <summary>One data shard of the lab.</summary>
internal sealed record DataShardSettings
{
    public const int DefaultFirstPort = 9000;

    /// <summary>10 ms and one at a time: a hundred requests a second, a little less than the celebrity's shard is asked
    /// for. So heat hurts, and always in the same way.</summary>
    public static readonly TimeSpan DefaultServiceTime = TimeSpan.FromMilliseconds(10);

    /// <summary>Half a second of work: who comes when it waits is refused.</summary>
    public const int DefaultPlaces = 50;

    public required IReadOnlyList<Uri> Servers { get; init; }

    public required string Namespace { get; init; }

    /// <summary>Which it is, and the shard of the namespace that is pinned to it.</summary>
    public required int Id { get; init; }

    public required int Port { get; init; }

    /// <summary>How long a request is worked on, give or take a fifth.</summary>
    public TimeSpan ServiceTime { get; init; } = DefaultServiceTime;

    /// <summary>How many are worked on at a time.</summary>
    public int Slots { get; init; } = 1;

    /// <summary>How many may wait.</summary>
    public int Places { get; init; } = DefaultPlaces;

    /// <summary>Names the instance, and the service in traces.</summary>
    public string Name => $"shard-{Id}";

    /// <summary>For people: what it bears.</summary>
    public string Capacity =>
        $"{Slots / ServiceTime.TotalSeconds:0} requests/s ({Slots} at a time, {new Duration(ServiceTime)} each)";
}
