using Microsoft.Extensions.Options;

namespace Divvy.Client.Http;

/// <summary>Validates <see cref="ShardRoutingOptions"/> and reports all errors together.</summary>
public sealed class ShardRoutingOptionsValidator : IValidateOptions<ShardRoutingOptions>
{
    public ValidateOptionsResult Validate(string? name, ShardRoutingOptions options)
    {
        var errors = Errors(options).ToList();
        return errors.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(errors);
    }

    /// <summary>Returns the validation errors, or an empty sequence if the options are valid.</summary>
    public static IEnumerable<string> Errors(ShardRoutingOptions options)
    {
        if (Uri.CheckHostName(options.Host) == UriHostNameType.Unknown)
            yield return $"Host: '{options.Host}' is not a host name.";
        if (options.Deadline <= TimeSpan.Zero)
            yield return $"Deadline: {options.Deadline} is not above 0.";
        if (options.AttemptShare is not (> 0 and <= 1))
            yield return $"AttemptShare: {options.AttemptShare} is not above 0 and at most 1.";
        if (options.MaxAttempts < 1)
            yield return $"MaxAttempts: {options.MaxAttempts} is below 1.";
        if (options.MaxRequestsPerInstance < 1)
            yield return $"MaxRequestsPerInstance: {options.MaxRequestsPerInstance} is below 1.";
        if (options.RetryMin <= TimeSpan.Zero)
            yield return $"RetryMin: {options.RetryMin} is not above 0.";
        if (options.RetryMax < options.RetryMin)
            yield return $"RetryMax: {options.RetryMax} is below RetryMin ({options.RetryMin}).";
        if (options.MaxBufferedBytes is < 0 or > int.MaxValue)
            yield return $"MaxBufferedBytes: {options.MaxBufferedBytes} is not between 0 and {int.MaxValue}.";
    }
}
