using Divvy.Configuration;
using Divvy.Core.Streams;
using Divvy.Kinesis.Consuming;
using Divvy.Streams.Core;
using Microsoft.Extensions.Options;

namespace Divvy.Streams.Consuming;

/// <summary>Validates all options and their relationships, and reports all errors at once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StreamConsumerOptionsValidator : IValidateOptions<StreamConsumerOptions>
{
    /// <summary>The service's limit of records a read.</summary>
    private const int MostRecords = 10_000;

    /// <summary>The limit of a timer.</summary>
    private const int MostDays = 49;

    private const int LongestName = 128;
    private const int ShortestTableName = 3;

    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, StreamConsumerOptions options) =>
        ValidationResults.Of(Errors(options));

    /// <summary>Returns the validation errors. Empty if the options are valid.</summary>
    public static IEnumerable<string> Errors(StreamConsumerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var errors = new OptionErrors();
        CheckNames(options, errors);
        CheckStore(options, errors);
        CheckReading(options, errors);
        errors.Positive(options.Poison.MaxAttempts);
        errors.Positive(options.Poison.FirstBackoff);
        errors.NotBelow(options.Poison.MaxBackoff, options.Poison.FirstBackoff);
        errors.Defined(options.Poison.Action);
        errors.Require(
            options.Poison.OnSkip is null || options.Poison.MisplacedAction == PoisonAction.Skip,
            "Poison.OnSkip",
            "is never called unless Poison.Action is Skip");
        return errors;
    }

    private static void CheckNames(StreamConsumerOptions options, OptionErrors errors)
    {
        errors.Check(options.ApplicationName, IsName(options.ApplicationName), NameRule);
        errors.Check(
            options.WorkerId,
            !string.IsNullOrWhiteSpace(options.WorkerId) && options.WorkerId.Length <= LongestName,
            $"1 to {LongestName} characters");
        errors.Require(options.Streams.Count > 0, "Streams", "specify at least one stream");
        foreach (var stream in options.Streams)
            CheckStream(stream, options, errors);
        errors.Require(
            options.Streams.Distinct().Count() == options.Streams.Count, "Streams", "a stream is named twice");
        if (options.OriginalStream is not null)
            errors.Check(options.OriginalStream, options.Streams.Contains(options.OriginalStream), "one of Streams");
        if (options.FanOutConsumer is not null)
        {
            var setting = new FanOutSetting(options.FanOutConsumer);
            errors.Check(
                options.FanOutConsumer,
                setting.Names.All(IsName) && setting.Fits(options.Streams),
                $"{NameRule}, or a consumer's ARN for each stream's ARN in Streams");
        }
        errors.Defined(options.InitialPosition);
        errors.Require(
            options.InitialPosition != StreamStart.AtTimestamp || options.InitialTimestamp is not null,
            "InitialTimestamp",
            "AtTimestamp requires a start time");
    }

    private static void CheckStream(string stream, StreamConsumerOptions options, OptionErrors errors)
    {
        errors.Check(stream, IsName(StreamArn.NameOf(stream)), $"{NameRule}, or the ARN of a stream", "Streams");
        if (StreamArn.Parse(stream) is not { } arn)
            return;
        if (options.Kinesis is { Endpoint: null, Region: { } region } && options.OwnKinesis is null)
            errors.Check(stream, arn.Region == region, $"in Kinesis.Region, which is {region}", "Streams");
        errors.Require(
            !options.Streams.Contains(arn.Name), "Streams", $"several streams are named {arn.Name}: give each its ARN");
    }

    private static void CheckStore(StreamConsumerOptions options, OptionErrors errors)
    {
        errors.Defined(options.LeaseStore);
        errors.Defined(options.RecreatedStream);
        if (options.LeaseStore == LeaseStoreKind.Distributor)
            errors.Require(options.Distributor.Servers.Count > 0, "Distributor.Servers", "specify at least one server");
        errors.Require(
            options.LeaseStore != LeaseStoreKind.Table || options.ApplicationName.Length is 0 or >= ShortestTableName,
            "ApplicationName",
            $"it names the lease table, for which DynamoDB needs at least {ShortestTableName} characters");
        errors.Defined(options.Table.LeaseKeyFormat);
        errors.Require(
            options.Table.LeaseKeyFormat != LeaseKeyFormat.SingleStream || options.Streams.Count <= 1,
            "Table.LeaseKeyFormat",
            "SingleStream is for one stream; omit it, or set MultiStream");
        errors.AtLeast(options.Table.LeaseDuration, TimeSpan.FromSeconds(1));
        errors.Check(
            options.Table.PollInterval,
            options.Table.PollInterval > TimeSpan.Zero && options.Table.PollInterval <= options.Table.LeaseDuration / 4,
            "above 0 and at most a quarter of Table.LeaseDuration");
        errors.Positive(options.Table.MaxLeasesPerWorker);
        errors.Positive(options.Table.MaxLeasesToStealAtOnce);
        LeaseCapOptions.Check(options, errors);
    }

    private static void CheckReading(StreamConsumerOptions options, OptionErrors errors)
    {
        errors.AtLeast(options.MaxBufferedBytes, ReadBudget.SmallestLimit);
        errors.InRange(options.GetRecordsLimit, 1, MostRecords);
        errors.Positive(options.MaxReadsAtOnce);
        errors.Positive(options.IdleTime);
        errors.NotNegative(options.MaxIdleTime);
        errors.NotNegative(options.ReadInterval);
        errors.Check(
            options.FirstReadBackoff,
            options.FirstReadBackoff > TimeSpan.Zero && options.FirstReadBackoff <= options.MaxReadBackoff,
            "above 0 and at most MaxReadBackoff");
        errors.Check(options.AutoCheckpoint, !(options.AutoCheckpoint < TimeSpan.Zero), "0 or more");
        errors.Positive(options.ProcessorLimit);
        errors.Positive(options.CancellationGrace);
        errors.Positive(options.StopTimeout);
        errors.Check(options.ProcessorLimit, options.ProcessorLimit.TotalDays <= MostDays, $"at most {MostDays} days");
        errors.Check(options.StopTimeout, options.StopTimeout.TotalDays <= MostDays, $"at most {MostDays} days");
    }

    private const string NameRule = "1 to 128 letters, digits, '-', '_' or '.'";

    private static bool IsName(string text) =>
        text.Length is > 0 and <= LongestName
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');
}
