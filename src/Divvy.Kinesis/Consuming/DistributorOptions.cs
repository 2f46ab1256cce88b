namespace Divvy.Streams.Consuming;

/// <summary>The distributor, when it assigns the leases.</summary>
public sealed class DistributorOptions
{
    /// <summary>Its servers, any of which will do; at least one.</summary>
    public IList<Uri> Servers { get; set; } = [];

    /// <summary>A user's token. Default: <c>DIVVY_TOKEN</c>.</summary>
    public string? Token { get; set; }

    /// <summary>A file with it. Default: <c>DIVVY_TOKEN_FILE</c>.</summary>
    public string? TokenFile { get; set; }

    /// <summary>The authorities of the servers' certificates (PEM). Default: <c>DIVVY_CACERT</c>.</summary>
    public string? AuthorityPath { get; set; }

    /// <summary>The worker's certificate (PEM). Default: <c>DIVVY_CERT</c>.</summary>
    public string? CertificatePath { get; set; }

    /// <summary>Its private key. Default: <c>DIVVY_KEY</c>.</summary>
    public string? KeyPath { get; set; }

    /// <summary>After how long without a sign a worker's leases are taken, for a namespace that is created. Default
    /// null: what the servers say.</summary>
    public TimeSpan? LeaseDuration { get; set; }

    /// <summary>How much this worker can carry relative to the others; above 0. Default 1.</summary>
    public double Capacity { get; set; } = 1;
}
