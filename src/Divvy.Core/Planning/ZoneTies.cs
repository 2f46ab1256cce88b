namespace Divvy.Core.Planning;

/// <summary>Breaks the ties of an <see cref="Apportionment"/> so that each zone's total is its share, rounded up or
/// down. A state that already has this property is confirmed, so it causes no moves.</summary>
/// <param name="zones">By party: the number of its zone.</param>
/// <param name="weights">By party; one with 0 does not count for its zone.</param>
/// <param name="total">What the parties with a weight share.</param>
internal sealed class ZoneTies(int[] zones, double[] weights, int total)
{
    private const double Rounding = 1e-6;

    /// <param name="extras">How many of the tied parties get one more.</param>
    /// <param name="tied">The tied parties, in the order of preference.</param>
    /// <param name="shares">By party: what it has so far.</param>
    public void Give(int extras, int[] tied, int[] shares)
    {
        var (missing, weight) = (new double[zones.Length], weights.Sum());
        for (var party = 0; party < zones.Length; party++)
        {
            if (weights[party] > 0) missing[zones[party]] += (total * (weights[party] / weight)) - shares[party];
        }
        var isGiven = new bool[tied.Length];
        // Zones below their share rounded down, then those below their share, then any.
        foreach (var least in (ReadOnlySpan<double>)[1 - Rounding, Rounding, double.NegativeInfinity])
        {
            for (var t = 0; t < tied.Length && extras > 0; t++)
            {
                if (isGiven[t] || missing[zones[tied[t]]] < least) continue;
                isGiven[t] = true;
                shares[tied[t]]++;
                missing[zones[tied[t]]]--;
                extras--;
            }
        }
    }
}
