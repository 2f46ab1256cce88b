using System.CommandLine;
using Divvy.Commands.Parsing;

namespace Divvy.Commands.Streams.Leases;

/// <summary>The flags that specify a cap on leases per worker.</summary>
internal sealed class CapOptions
{
    /// <param name="purpose">What the command does with <c>--max-leases</c>.</param>
    public CapOptions(string purpose)
    {
        Max = TypedOption.OptionalNumber("--max-leases", 1, 1_000_000, $"{purpose} Default: no cap.");
        NeedsMax(EvenShare);
        NeedsMax(Strict);
    }

    public Option<int?> Max { get; }

    public Option<bool> EvenShare { get; } = TypedOption.Flag(
        "--even-share", "Use min(--max-leases, shards / workers), rounded up, as the cap instead of a fixed number.");

    public Option<bool> Strict { get; } = TypedOption.Flag(
        "--strict-cap", "Never exceed --max-leases, even if shards are then not read.");

    private void NeedsMax(Option<bool> flag) => flag.Validators.Add(result =>
    {
        if (!result.Implicit && result.GetResult(Max) is null)
            result.AddError($"{flag.Name} needs a maximum: add {Max.Name} N.");
    });
}
