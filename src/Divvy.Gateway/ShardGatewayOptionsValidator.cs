using Divvy.Configuration;
using Microsoft.Extensions.Options;

namespace Divvy.Gateway;

internal sealed class ShardGatewayOptionsValidator : IValidateOptions<ShardGatewayOptions>
{
    /// <summary>Everything that is wrong, as sentences.</summary>
    public static IEnumerable<string> Errors(ShardGatewayOptions options)
    {
        var errors = new OptionErrors();
        errors.Defined(options.Cache);
        errors.Positive(options.CacheTtl);
        errors.Positive(options.Deadline);
        errors.Check(options.ResponseTimeout, !(options.ResponseTimeout <= TimeSpan.Zero), "above 0");
        errors.InRange(options.MaxHeaderBytes, 1 << 10, 1 << 20);
        errors.Positive(options.MaxHeaderCount);
        errors.Positive(options.CacheEntries);
        errors.Positive(options.CacheBytes);
        errors.NotNegative(options.MaxAnswerBytes);
        errors.Check(options.KeyLimit, options.KeyLimit is null or > 0, "above 0");
        errors.Positive(options.MaxConnectionsPerInstance);
        errors.NotBelow(options.MaxRequestsPerInstance, options.MaxConnectionsPerInstance);
        return errors;
    }

    public ValidateOptionsResult Validate(string? name, ShardGatewayOptions options) =>
        ValidationResults.Of(Errors(options));
}
