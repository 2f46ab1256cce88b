using Divvy.Client.Servers;
using Divvy.Configuration;
using Divvy.Rpc;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Hosting;

/// <summary>Validates <see cref="ShardHostOptions"/> and reports all errors together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardHostOptionsValidator : IValidateOptions<ShardHostOptions>
{
    private const int MaxLabels = 64;
    private const int MostRepeatedBytes = 1024 * 1024 * 1024;

    private static readonly IgnoredSetting unusedAddress = new(
        nameof(ShardHostOptions.Address), "with TakesRequests=false, the instance publishes no address.");

    public ValidateOptionsResult Validate(string? name, ShardHostOptions options) =>
        ValidationResults.Of(Errors(options));

    /// <summary>Returns the validation errors, or an empty sequence if the options are valid.</summary>
    public static IEnumerable<string> Errors(ShardHostOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return [.. ErrorsButServers(options), .. ServerList.Errors(options.Servers, options.Credentials)];
    }

    /// <summary>The same for a host that is given its channels and looks at no address of a server.</summary>
    internal static IEnumerable<string> ErrorsButServers(ShardHostOptions options)
    {
        var errors = new OptionErrors();
        errors.Check(options.Namespace, Names.IsName(options.Namespace), Names.Rule);
        errors.Check(options.InstanceId, Names.IsName(options.InstanceId), Names.Rule);
        errors.Require(
            options.Address is null or { IsAbsoluteUri: true, Scheme: "http" or "https", Port: not 0 },
            nameof(options.Address),
            $"'{options.Address}' is not an http or https address with a port that others can reach");
        errors.Check(options.Capacity, options.Capacity > 0 && double.IsFinite(options.Capacity), "above 0");
        errors.Require(
            options.Labels.Count <= MaxLabels,
            nameof(options.Labels),
            $"there are {options.Labels.Count}; at most {MaxLabels} are allowed");
        errors.Positive(options.MaxConcurrentHandlers);
        errors.Check(options.QueueLimit, options.QueueLimit >= 0, "0 or more; 0 disables queuing");
        errors.NotBelow(options.TotalQueueLimit, options.QueueLimit);
        errors.Check(options.MaxHandOverBytes, options.MaxHandOverBytes >= 0, "0 or more; 0 disables state transfer");
        errors.NotBelow(options.MaxHandOverBytesHeld, options.MaxHandOverBytes);
        errors.InRange(options.MaxRepeatedBytes, 0, MostRepeatedBytes);
        errors.Positive(options.MaxPendingMessages);
        CheckTimes(options, errors);
        return errors;
    }

    /// <summary>Warns of valid options that others contradict or leave without effect. Released programs may set them,
    /// so they are no errors.</summary>
    internal static void Warn(ShardHostOptions options, ILogger logger)
    {
        SettingsReporter.Warn(logger, FindIgnored(options));
        if (options is { TakesRequests: true, QueueLimit: > 0 } && options.MoveGracePeriod > options.MaxQueueTime)
            logger.GraceOutlastsQueue(options.MoveGracePeriod, options.MaxQueueTime);
    }

    /// <summary>The same for what only the application knows.</summary>
    /// <param name="options">The options.</param>
    /// <param name="address">The address in the configuration, which is not bound to the options.</param>
    /// <param name="shutdownTimeout">An application that lowers only this has chosen a short stop.</param>
    internal static IEnumerable<IgnoredSetting> FindIgnoredByApplication(
        ShardHostOptions options, string? address, TimeSpan? shutdownTimeout)
    {
        if (options is { TakesRequests: false, Address: null } && !string.IsNullOrWhiteSpace(address))
            yield return unusedAddress;
        var isCutShort = shutdownTimeout != Timeout.InfiniteTimeSpan && options.DrainTimeout > shutdownTimeout;
        if (isCutShort && options.DrainTimeout != new ShardHostOptions().DrainTimeout)
        {
            yield return new(
                nameof(options.DrainTimeout),
                $"the application stops after {shutdownTimeout}. Raise HostOptions.ShutdownTimeout to at least"
                    + $" {options.DrainTimeout}.");
        }
    }

    private static IEnumerable<IgnoredSetting> FindIgnored(ShardHostOptions options)
    {
        var defaults = new ShardHostOptions();
        foreach (var ignored in ServerList.FindIgnored(options.Servers, options.Credentials))
            yield return ignored;
        if (options is { TakesRequests: false, Address: not null })
            yield return unusedAddress;
        if (options is { TakesRequests: false, MaxHandOverBytes: > ValueMethods.MaxTransferBytes }
            && options.MaxHandOverBytes != defaults.MaxHandOverBytes)
        {
            yield return new(
                nameof(options.MaxHandOverBytes),
                $"with TakesRequests=false, a state transfer has at most {ValueMethods.MaxTransferBytes} bytes.");
        }

        if (options.WarmUp is not null && options.WarmUpTimeout == TimeSpan.Zero)
            yield return new(nameof(options.WarmUp), "WarmUpTimeout=0 disables warm-up.");
        if (options.QueueLimit == 0 && options.TotalQueueLimit > 0
            && options.TotalQueueLimit != defaults.TotalQueueLimit)
            yield return new(nameof(options.TotalQueueLimit), "QueueLimit=0 disables queuing.");
        const string NoTransfer = "MaxHandOverBytes=0 disables state transfer.";
        if (options.MaxHandOverBytes == 0 && options.HandOverTimeout != defaults.HandOverTimeout)
            yield return new(nameof(options.HandOverTimeout), NoTransfer);
        if (options is { MaxHandOverBytes: 0, MaxHandOverBytesHeld: > 0 }
            && options.MaxHandOverBytesHeld != defaults.MaxHandOverBytesHeld)
            yield return new(nameof(options.MaxHandOverBytesHeld), NoTransfer);
    }

    private static void CheckTimes(ShardHostOptions options, OptionErrors errors)
    {
        errors.Positive(options.HandlerTimeout);
        errors.Positive(options.MaxQueueTime);
        errors.Positive(options.DrainTimeout);
        errors.Positive(options.RegisterTimeout);
        errors.Positive(options.ServerTimeout);
        errors.Positive(options.ReconnectMin);
        errors.Positive(options.HandOverTimeout);
        errors.Positive(options.ForwardTimeout);
        errors.Positive(options.AnswerTimeout);
        errors.InRange(options.CrashWatch, TimeSpan.Zero, TimeSpan.FromHours(1));
        errors.Check(
            options.WarmUpTimeout,
            options.WarmUpTimeout >= TimeSpan.Zero && options.WarmUpTimeout <= TimeSpan.FromDays(1),
            "from 0 to a day; 0 disables warm-up");
        errors.Check(
            options.MoveGracePeriod,
            options.MoveGracePeriod > TimeSpan.Zero && options.MoveGracePeriod <= TimeSpan.FromDays(1),
            "above 0 and at most a day");
        errors.Check(options.ForwardFor, options.ForwardFor >= TimeSpan.Zero, "0 or more; 0 disables forwarding");
        errors.Check(
            options.DrainLinger,
            options.DrainLinger >= TimeSpan.Zero && options.DrainLinger <= options.DrainTimeout,
            $"from 0 to DrainTimeout ({options.DrainTimeout})");
        errors.NotBelow(options.ReconnectMax, options.ReconnectMin);
    }
}
