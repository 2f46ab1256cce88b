using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Stages;

namespace Divvy.Lab.EtcdLab;

/// <summary>What a run of the lab is done on.</summary>
/// <param name="Own">The cluster that is started for each scenario; its quota is for the one that fills it.</param>
/// <param name="Given">A running cluster in its place.</param>
/// <param name="Scale">How hard it is loaded.</param>
/// <param name="WithoutPrometheus">Why no Prometheus is started; null: one is.</param>
internal sealed record RunSettings(ClusterSettings Own, LabTarget? Given, LoadScale Scale, string? WithoutPrometheus)
{
    public string Subject => Given is not null
        ? $"The cluster at {string.Join(", ", Given.Names)}"
        : $"Three members of {Own.Etcd ?? "the embedded store"}, new for each scenario";
}
