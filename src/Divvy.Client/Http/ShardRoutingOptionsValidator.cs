using Divvy.Configuration;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Http;

/// <summary>Validates <see cref="ShardRoutingOptions"/> and reports all errors together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardRoutingOptionsValidator : IValidateOptions<ShardRoutingOptions>
{
    public ValidateOptionsResult Validate(string? name, ShardRoutingOptions options) =>
        ValidationResults.Of(Errors(options));

    /// <summary>Returns the validation errors, or an empty sequence if the options are valid.</summary>
    public static IEnumerable<string> Errors(ShardRoutingOptions options)
    {
        var errors = new OptionErrors();
        errors.Check(options.Host, Uri.CheckHostName(options.Host) != UriHostNameType.Unknown, "a host name");
        errors.Positive(options.Deadline);
        errors.Check(options.AttemptShare, options.AttemptShare is > 0 and <= 1, "above 0 and at most 1");
        errors.Positive(options.MaxAttempts);
        errors.Positive(options.MaxRequestsPerInstance);
        errors.Positive(options.RetryMin);
        errors.NotBelow(options.RetryMax, options.RetryMin);
        errors.InRange(options.MaxBufferedBytes, 0, int.MaxValue);
        return errors;
    }
}
