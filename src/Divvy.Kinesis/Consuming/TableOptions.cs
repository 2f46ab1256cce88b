using Amazon.Runtime;
using Divvy.Core.Streams;

namespace Divvy.Streams.Consuming;

/// <summary>Options for the DynamoDB lease table.</summary>
public sealed class TableOptions
{
    /// <summary>The DynamoDB endpoint, such as <c>http://127.0.0.1:4568</c>. Default: the region's.</summary>
    public Uri? Endpoint { get; set; }

    /// <summary>The AWS region of the lease table. Default: the Kinesis region, or the environment's.</summary>
    public string? Region { get; set; }

    /// <summary>The AWS credentials for DynamoDB. Default: those for Kinesis, or the default chain.</summary>
    public AWSCredentials? Credentials { get; set; }

    /// <summary>The format of lease keys. The Java KCL supports only one format per table. If the table uses a
    /// different format, its leases are migrated, which requires all workers to be stopped. Default: the existing
    /// format.</summary>
    public LeaseKeyFormat LeaseKeyFormat { get; set; }

    /// <summary>How long a worker can go without a heartbeat before others take its leases. Must be the same on all
    /// workers. Default: 10 seconds, as in the KCL.</summary>
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How often the lease table is read. At most a quarter of <see cref="LeaseDuration"/>. A table that is
    /// slow or has hundreds of leases is read less often. Default: 800 ms.</summary>
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromMilliseconds(800);

    /// <summary>Another name for <c>LeaseCap.Max</c>, which also applies with either lease store. Default: no
    /// limit.</summary>
    public int MaxLeasesPerWorker { get; set; } = int.MaxValue;

    /// <summary>The maximum number of leases that a worker requests from others at a time. Default: 10.</summary>
    public int MaxLeasesToStealAtOnce { get; set; } = 10;
}
