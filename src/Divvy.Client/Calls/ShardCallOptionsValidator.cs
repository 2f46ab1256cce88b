using Divvy.Configuration;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Calls;

/// <summary>Reports everything that is wrong at once.</summary>
internal sealed class ShardCallOptionsValidator : IValidateOptions<ShardCallOptions>
{
    public ValidateOptionsResult Validate(string? name, ShardCallOptions options) =>
        ValidationResults.Of(options.Errors());
}
