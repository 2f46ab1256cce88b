using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Lab.EtcdLab.Clusters;

namespace Divvy.Lab.EtcdLab;

/// <summary>The options that <c>up</c> and <c>run</c> share.</summary>
internal sealed class ClusterOptions(long quota, string aboutQuota)
{
    public Option<string?> Etcd { get; } = TypedOption.Text(
        "--etcd", "PROGRAM", "Use this etcd program instead of the embedded store: 'etcd' for the one on the PATH.");

    public Option<long> Quota { get; } = TypedOption.Bytes("--quota-bytes", quota, aboutQuota);

    public Option<bool> NoPrometheus { get; } = TypedOption.Flag("--no-prometheus", "Don't start Prometheus.");

    public ClusterSettings Read(ParseResult parsed) => new(parsed.GetValue(Etcd), parsed.GetValue(Quota));

    /// <summary>Why no Prometheus is started; null: one is.</summary>
    public string? WithoutPrometheus(ParseResult parsed) =>
        parsed.GetValue(NoPrometheus) ? NoPrometheus.Name : LabPrometheus.IsInstalled ? null : LabPrometheus.Missing;
}
