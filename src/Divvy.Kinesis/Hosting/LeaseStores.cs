using System.Diagnostics;
using Amazon.DynamoDBv2;
using Divvy.Core.Streams;
using Divvy.Kinesis.Api.Calls;
using Divvy.Kinesis.Hosting;
using Divvy.Kinesis.Leases;
using Divvy.Kinesis.Leases.Table;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Leases.Table;
using Microsoft.Extensions.Logging;

namespace Divvy.Streams.Hosting;

/// <summary>Creates the lease store that the options specify.</summary>
public static class LeaseStores
{
    /// <summary>Creates the store, which sends no requests before its first use. The caller disposes it.</summary>
    /// <param name="options">The options that specify the store, application and worker.</param>
    /// <param name="kinesis">The client that lists shards. The caller disposes it.</param>
    /// <param name="time">The clock for leases.</param>
    /// <param name="loggers">The logger factory.</param>
    public static ILeaseStore Create(
        StreamConsumerOptions options, IKinesisClient kinesis, TimeProvider time, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new RejoiningLeaseStore(
            () => CreateOnce(options, kinesis, time, loggers),
            options.WorkerId,
            time,
            loggers.CreateLogger<StreamWorker>().Escaped());
    }

    private static OpenedLeaseStore CreateOnce(
        StreamConsumerOptions options, IKinesisClient kinesis, TimeProvider time, ILoggerFactory loggers)
    {
        switch (options.LeaseStore)
        {
            case LeaseStoreKind.Table:
                var dynamo = CreateClient(options);
                return new OpenedLeaseStore(
                    async token =>
                    {
                        var streams = await IdentifyAsync(options, kinesis, token).ConfigureAwait(false);
                        return new TableLeaseStore(
                            Table(options, streams, kinesis, dynamo, time),
                            loggers.CreateLogger<TableLeaseStore>().Escaped());
                    },
                    dynamo);
            case LeaseStoreKind.Distributor:
                var maker = ILeaseStoreMaker.Find();
                return new OpenedLeaseStore(async token =>
                    maker.Create(
                        options,
                        await IdentifyAsync(options, kinesis, token).ConfigureAwait(false),
                        Start(options),
                        kinesis,
                        loggers));
            default:
                throw new UnreachableException($"no store for {options.LeaseStore}");
        }
    }

    /// <summary>Ends the quarantine of a record in a lease table. False: the lease has none.</summary>
    /// <exception cref="LeaseStoreException">The table cannot be used.</exception>
    internal static async Task<bool> ReleaseRecordAsync(
        StreamConsumerOptions options, string leaseKey, CancellationToken cancellationToken)
    {
        using var dynamo = CreateClient(options);
        var table = new DynamoEvidenceTable(dynamo, options.ApplicationName);
        return await table.ReleaseAsync(leaseKey, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Where applications without leases begin.</summary>
    private static Checkpoint Start(StreamConsumerOptions options) => options.InitialPosition switch
    {
        StreamStart.Latest => Checkpoint.Latest,
        StreamStart.AtTimestamp => Checkpoint.AtTimestamp,
        _ => Checkpoint.TrimHorizon,
    };

    private static TableLeaseStoreOptions Table(
        StreamConsumerOptions options,
        IReadOnlyList<StreamIdentity> streams,
        IKinesisClient kinesis,
        IAmazonDynamoDB dynamo,
        TimeProvider time) => new()
        {
            ApplicationName = options.ApplicationName,
            WorkerId = options.WorkerId,
            Streams = streams,
            LeaseKeyFormat = options.Table.LeaseKeyFormat,
            OriginalStream = options.OriginalStream,
            Shards = kinesis,
            DynamoDb = dynamo,
            LeaseDuration = options.Table.LeaseDuration,
            PollInterval = options.Table.PollInterval,
            Cap = LeaseCapOptions.Of(options),
            MaxLeasesToStealAtOnce = options.Table.MaxLeasesToStealAtOnce,
            ParentsFirst = options.ParentsFirst,
            InitialPosition = Start(options),
            InitialTimestamp = options.InitialTimestamp,
            RecreatedStream = options.RecreatedStream,
            TimeProvider = time,
        };

    /// <summary>One stream is known by its name. Of several, lease keys name account and time of creation, as the KCL's
    /// do: a stream that was deleted and made again is another one.</summary>
    private static async Task<IReadOnlyList<StreamIdentity>> IdentifyAsync(
        StreamConsumerOptions options, IKinesisClient kinesis, CancellationToken cancellationToken)
    {
        if (options.Streams is [var only] && options.Table.LeaseKeyFormat != LeaseKeyFormat.MultiStream)
            return [new StreamIdentity(only)];
        var identities = new List<StreamIdentity>();
        foreach (var stream in options.Streams)
        {
            try
            {
                identities.Add(await KeySurvey.IdentifyAsync(kinesis, stream, cancellationToken).ConfigureAwait(false));
            }
            catch (KinesisException)
            {
                // The store asks again, and reports the failure.
                identities.Add(new StreamIdentity(stream) { IsUnidentified = true });
            }
        }
        return identities;
    }

    private static AmazonDynamoDBClient CreateClient(StreamConsumerOptions options)
    {
        // The store repeats what fails: it knows what must not be repeated blindly.
        var configuration = new AmazonDynamoDBConfig { MaxErrorRetry = 0 };
        ServiceEndpoint.Configure(
            configuration, options.Table.Endpoint, options.Table.Region ?? options.Kinesis.Region);
        var credentials = options.Table.Credentials ?? options.Kinesis.Credentials;
        return credentials is null
            ? new AmazonDynamoDBClient(configuration)
            : new AmazonDynamoDBClient(credentials, configuration);
    }
}
