using Divvy.Core.Streams;
using Divvy.Kinesis.Hosting;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Microsoft.Extensions.Logging;

namespace Divvy.Streams.Leases.Distributed;

/// <summary>Makes the store from the options of a consumer.</summary>
internal sealed class LeaseStoreMaker : ILeaseStoreMaker
{
    public ILeaseStore Create(
        StreamConsumerOptions options,
        IReadOnlyList<StreamIdentity> streams,
        Checkpoint start,
        IShardSource shards,
        ILoggerFactory loggers) =>
        new DistributedLeaseStore(
            new DistributedLeaseStoreOptions
            {
                Servers = [.. options.Distributor.Servers],
                Credentials = new()
                {
                    Token = options.Distributor.Token,
                    TokenFile = options.Distributor.TokenFile,
                    AuthorityPath = options.Distributor.AuthorityPath,
                    CertificatePath = options.Distributor.CertificatePath,
                    KeyPath = options.Distributor.KeyPath,
                },
                Namespace = options.ApplicationName,
                WorkerId = options.WorkerId,
                Streams = streams,
                OriginalStream = options.OriginalStream,
                Shards = shards,
                LeaseDuration = options.Distributor.LeaseDuration,
                Capacity = options.Distributor.Capacity,
                Cap = LeaseCapOptions.Of(options),
                ParentsFirst = options.ParentsFirst,
                InitialPosition = start,
                InitialTimestamp = options.InitialTimestamp,
                RecreatedStream = options.RecreatedStream,
            },
            loggers);
}
