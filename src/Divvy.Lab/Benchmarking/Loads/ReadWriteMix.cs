namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>Which requests of a load read: spread evenly, so that every run has the same shares.</summary>
/// <param name="Ratio">Reads for each write.</param>
internal readonly record struct ReadWriteMix(double Ratio)
{
    public bool IsRead(long index) => WritesBefore(index + 1) == WritesBefore(index);

    public long WritesBefore(long index) => (long)Math.Ceiling(index / (1 + Ratio));
}
