namespace Divvy.Lab.EtcdLab.Stages;

/// <summary>How hard the scenarios load.</summary>
/// <param name="Duration">Of one phase.</param>
/// <param name="Clients">Of the heavy loads; the others have a tenth.</param>
/// <param name="Rate">Requests a second at most of a load that has no pace of its own; 0: no limit.</param>
internal sealed record LoadScale(TimeSpan Duration, int Clients, int Rate)
{
    public int FewClients => Math.Max(1, Clients / 10);

    /// <summary>The rate at which so many requests take one phase, so that they show in a picture.</summary>
    public int Spread(long requests) => (int)Math.Ceiling(requests / Duration.TotalSeconds);
}
