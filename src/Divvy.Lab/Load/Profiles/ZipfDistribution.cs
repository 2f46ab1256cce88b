namespace Divvy.Lab.Load.Profiles;

/// <summary>Numbers from 0 up, of which the n-th most frequent comes 1 / n^exponent as often as the first.
/// Immutable.</summary>
internal sealed class ZipfDistribution
{
    private readonly double[] upTo;

    public ZipfDistribution(int count, double exponent)
    {
        upTo = new double[count];
        var sum = 0.0;
        for (var number = 0; number < count; number++)
            upTo[number] = sum += Math.Pow(number + 1, -exponent);
    }

    public int Draw(Random dice)
    {
        var place = Array.BinarySearch(upTo, dice.NextDouble() * upTo[^1]);
        return Math.Min(place < 0 ? ~place : place, upTo.Length - 1);
    }
}
