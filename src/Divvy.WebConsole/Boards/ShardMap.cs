using System.Buffers.Binary;
using System.Text.Json;
using Divvy.Coordination.Mirror;

namespace Divvy.WebConsole.Boards;

/// <summary>The shards of a namespace as a browser fetches them, and what the map's legend needs. Immutable.</summary>
internal sealed class ShardMap
{
    public ShardMap(
        ShardCell[] cells, IReadOnlyList<MirroredInstance> instances, bool isNumbered, InstanceColours colours)
    {
        Zones = [.. instances.Select(one => one.Record.Zone).Distinct().Order(StringComparer.Ordinal)];
        Hottest = cells.Length == 0 ? 0 : cells.Max(cell => cell.Demand.Requests);
        var bytes = new byte[4 * cells.Length];
        for (var index = 0; index < cells.Length; index++)
        {
            var cell = cells[index];
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(4 * index), (ushort)cell.Owner);
            bytes[(4 * index) + 2] = cell.Phase;
            // By the root, or one hot shard would make all others look idle.
            bytes[(4 * index) + 3] = (byte)(Hottest > 0 ? 255 * Math.Sqrt(cell.Demand.Requests / Hottest) : 0);
            InPhase[cell.Phase]++;
        }
        var data = new MapData(
            bytes,
            isNumbered ? null : Array.ConvertAll(cells, cell => cell.Record.Shard.Value),
            [.. instances.Select(one => one.Ref.Instance.Value)],
            [.. instances.Select(one => colours.Of(one.Ref.Instance.Value))],
            [.. instances.Select(one => Array.IndexOf(Zones, one.Record.Zone))],
            ShardCell.Phases);
        Json = JsonSerializer.SerializeToUtf8Bytes(data, CanvasJson.Default.MapData);
        var hash = new HashCode();
        hash.AddBytes(Json);
        Version = $"{hash.ToHashCode():x}";
    }

    public byte[] Json { get; }

    /// <summary>Changes with <see cref="Json"/>.</summary>
    public string Version { get; }

    public string[] Zones { get; }

    /// <summary>Requests a second.</summary>
    public double Hottest { get; }

    /// <summary>Shards by their place in <see cref="ShardCell.Phases"/>.</summary>
    public int[] InPhase { get; } = new int[ShardCell.Phases.Length];
}
