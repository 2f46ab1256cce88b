using System.Text.Json.Serialization;

namespace Divvy.WebConsole.Boards;

/// <summary>What Assets/canvas.js draws. Times are milliseconds since 1970.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ChartData))]
[JsonSerializable(typeof(MapData))]
[JsonSerializable(typeof(LaneData))]
internal sealed partial class CanvasJson : JsonSerializerContext;

/// <param name="Times">The time of each sample.</param>
/// <param name="Series">For each line, its value at each time. Null is a gap.</param>
/// <param name="Colours">The colour of each line.</param>
/// <param name="Frame">Null: the chart shows the samples that were taken while the page was open.</param>
internal sealed record ChartData(long[] Times, float?[][] Series, int[] Colours, ChartFrame? Frame);

/// <summary>The period of a chart from the history, the time between its samples, the samples without any
/// report, and what happened.</summary>
internal sealed record ChartFrame(long From, long To, long Step, long[] Gaps, ChartMark[] Marks);

internal sealed record ChartMark(long Time, string Kind, string Text);

/// <param name="Cells">Four bytes a shard: its owner's place from 1, low byte first; its phase; its heat.</param>
/// <param name="Names">Null: each shard is named by its place.</param>
/// <param name="Owners">The instances.</param>
/// <param name="Colours">For each of them, its colour.</param>
/// <param name="Zones">For each of them, the place of its zone.</param>
/// <param name="Phases">Their words.</param>
internal sealed record MapData(
    byte[] Cells, string[]? Names, string[] Owners, int[] Colours, int[] Zones, string[] Phases);

/// <param name="Lanes">The instances.</param>
/// <param name="Marks">Each: time, lane before or -1, lane after or -1, colour, sequence number.</param>
/// <param name="At">The chosen moment.</param>
/// <param name="Colours">The colours of the first lanes, which are those of single instances.</param>
internal sealed record LaneData(string[] Lanes, long[][] Marks, long? At, int[] Colours);
