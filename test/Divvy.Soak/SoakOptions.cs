namespace Divvy.Soak;

/// <summary>The options of a soak, which <see cref="SoakCommand"/> describes.</summary>
internal sealed record SoakOptions(
    string Engine,
    ulong Seed,
    TimeSpan Duration,
    TimeSpan RoundLength,
    int Programs,
    string Node,
    string? Previous,
    bool HasSurvivor,
    string Artifacts,
    bool KeepGoing)
{
    public bool HasDatabase => Engine == "postgres";
}
