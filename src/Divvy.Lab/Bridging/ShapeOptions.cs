using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Lab.Options;

namespace Divvy.Lab.Bridging;

/// <summary>Latency, bandwidth and partition of one direction, or of both.</summary>
/// <param name="prefix">Before the names.</param>
/// <param name="way">The direction, for people.</param>
internal sealed class ShapeOptions(string prefix, string way)
{
    private readonly Option<Duration> latency = TypedOption.Of<Duration>(
        $"{prefix}latency", "DURATION", $"Delay every byte by this much, {way}.", GoDuration.TryParse);
    private readonly Option<Bandwidth> bandwidth = TypedOption.Of<Bandwidth>(
        $"{prefix}bandwidth", "RATE", $"For all connections together, {way}: 10Mbit, 1.5MB.", Bandwidth.TryParse);
    private readonly Option<bool> partition = TypedOption.Flag($"{prefix}partition", $"Hold back all bytes, {way}.");

    public IEnumerable<Option> All => [latency, bandwidth, partition];

    public LinkShape Read(ParseResult parsed, LinkShape otherwise)
    {
        return new LinkShape(
            Value(latency, new Duration(otherwise.Latency)).Value,
            Value(bandwidth, otherwise.Bandwidth),
            Value(partition, otherwise.IsPartitioned));

        T Value<T>(Option<T> option, T standard) =>
            parsed.GetResult(option) is { Implicit: false } ? parsed.GetRequiredValue(option) : standard;
    }
}
