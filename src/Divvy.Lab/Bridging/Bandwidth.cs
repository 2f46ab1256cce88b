using System.Globalization;
using System.Text.RegularExpressions;

namespace Divvy.Lab.Bridging;

/// <summary>Bytes a second, as they are typed: <c>10Mbit</c>, <c>10 Mbps</c>, <c>1.5MB/s</c>, <c>64KiB</c>. Zero: no
/// limit.</summary>
internal readonly partial record struct Bandwidth(long BytesPerSecond)
{
    private const double Most = 1e12;

    public static bool TryParse(string text, out Bandwidth bandwidth, out string error)
    {
        bandwidth = default;
        error = $"'{text}' is not a bandwidth: use bits or bytes per second, like 10Mbit, 1.5MB or 64KiB, from 1B to"
            + " 1000GB; 0 is no limit.";
        if (Form().Match(text) is not { Success: true, Groups: var parts })
            return text == "0";
        var power = parts["scale"].Success ? "kmg".IndexOf(char.ToLowerInvariant(parts["scale"].Value[0])) + 1 : 0;
        var bytes = double.Parse(parts["number"].Value, CultureInfo.InvariantCulture)
            * Math.Pow(parts["binary"].Success ? 1024 : 1000, power) / (parts["bits"].Success ? 8 : 1);
        if (bytes is (> 0 and < 1) or > Most)
            return false;
        bandwidth = new Bandwidth((long)Math.Round(bytes));
        return true;
    }

    // A small b alone is left out: as many mean bytes by "mb" as bits.
    [GeneratedRegex(
        @"\A(?<number>[0-9]+(\.[0-9]+)?) ?((?<scale>[kKmMgG])(?<binary>i)?)?((?<bits>[bB]its?|bps)|B(ps)?)(/s)?\z")]
    private static partial Regex Form();
}
