namespace Divvy.Streams.Consuming;

/// <summary>Options for connecting to the distributor (the Divvy servers) when it assigns the leases.</summary>
public sealed class DistributorOptions
{
    /// <summary>The addresses of the Divvy servers. At least one is required; the worker can use any.</summary>
    public IList<Uri> Servers { get; set; } = [];

    /// <summary>The user token that authenticates the worker. Default: <c>DIVVY_TOKEN</c>.</summary>
    public string? Token { get; set; }

    /// <summary>The path of a file that contains the token. Default: <c>DIVVY_TOKEN_FILE</c>.</summary>
    public string? TokenFile { get; set; }

    /// <summary>The PEM file of the CAs that sign server certificates. Default: <c>DIVVY_CACERT</c>.</summary>
    public string? AuthorityPath { get; set; }

    /// <summary>The PEM file of the worker's client certificate. Default: <c>DIVVY_CERT</c>.</summary>
    public string? CertificatePath { get; set; }

    /// <summary>The file of the client certificate's private key. Default: <c>DIVVY_KEY</c>.</summary>
    public string? KeyPath { get; set; }

    /// <summary>How long a worker can go without a heartbeat before its leases are reassigned. Applies only when the
    /// namespace is created. Default: null (the servers' setting).</summary>
    public TimeSpan? LeaseDuration { get; set; }

    /// <summary>This worker's capacity relative to the other workers. Must be above 0. Default: 1.</summary>
    public double Capacity { get; set; } = 1;
}
