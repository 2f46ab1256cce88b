using Divvy.Lab.HotPartition.Shards;

namespace Divvy.Lab.HotPartition.Stages;

/// <summary>How the lab is set up. A port of 0: this part is left out.</summary>
internal sealed record HotSettings
{
    public const string Namespace = "data";
    public const int Shards = 4;

    /// <summary>Where logs and Prometheus' data go.</summary>
    public required string Folder { get; init; }

    /// <summary>The value of <c>--etcd</c>; null: the embedded store.</summary>
    public string? Etcd { get; init; }

    /// <summary>Further arguments of the server.</summary>
    public IReadOnlyList<string> ServerArguments { get; init; } = [];

    public int GatewayPort { get; init; } = 8000;

    /// <summary>The port of shard 0; the others have those after it.</summary>
    public int ShardPort { get; init; } = DataShardSettings.DefaultFirstPort;

    /// <summary>The server's, for instances, routers and etcd clients.</summary>
    public int ListenPort { get; init; } = 2379;

    /// <summary>The server's, for the admin API.</summary>
    public int HttpPort { get; init; } = 8080;

    public int PrometheusPort { get; init; } = 9090;

    /// <summary>The viewer of traces, for people.</summary>
    public int TracePort { get; init; } = 16686;

    /// <summary>Where it takes them.</summary>
    public int OtlpPort { get; init; } = 4317;

    /// <summary>Takes the traces instead of a viewer, over HTTP.</summary>
    public Uri? Collector { get; init; }

    public TimeSpan ServiceTime { get; init; } = DataShardSettings.DefaultServiceTime;

    public int Slots { get; init; } = 1;

    public int Places { get; init; } = DataShardSettings.DefaultPlaces;

    /// <summary><c>auto</c>, <c>on</c> or <c>off</c>.</summary>
    public string Cache { get; init; } = "off";

    public Uri Gateway => At(GatewayPort);

    public Uri Server => At(ListenPort);

    public Uri Admin => At(HttpPort);

    public Uri Shard(int number) => At(ShardPort + number);

    public static Uri At(int port) => new($"http://127.0.0.1:{port}");
}
