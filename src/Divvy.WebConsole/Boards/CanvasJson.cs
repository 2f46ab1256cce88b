using System.Text.Json.Serialization;

namespace Divvy.WebConsole.Boards;

/// <summary>What Assets/canvas.js draws. Times are milliseconds since 1970.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ChartData))]
[JsonSerializable(typeof(MapData))]
[JsonSerializable(typeof(LaneData))]
internal sealed partial class CanvasJson : JsonSerializerContext;

internal sealed record ChartData(long[] Times, float?[][] Series);

/// <param name="Cells">Four bytes a shard: its owner's place from 1, low byte first; its phase; its heat.</param>
/// <param name="Names">Null: each shard is named by its place.</param>
/// <param name="Owners">The instances.</param>
/// <param name="Zones">For each of them, the place of its zone.</param>
/// <param name="Phases">Their words.</param>
internal sealed record MapData(byte[] Cells, string[]? Names, string[] Owners, int[] Zones, string[] Phases);

/// <param name="Lanes">The instances.</param>
/// <param name="Marks">Each: time, lane before or -1, lane after or -1, colour, sequence number.</param>
/// <param name="At">The chosen moment.</param>
internal sealed record LaneData(string[] Lanes, long[][] Marks, long? At);
