using Divvy.Client.Servers;
using Divvy.Configuration;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Routing;

/// <summary>Validates <see cref="ShardRouterOptions"/> and reports all errors together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardRouterOptionsValidator : IValidateOptions<ShardRouterOptions>
{
    public ValidateOptionsResult Validate(string? name, ShardRouterOptions options) =>
        ValidationResults.Of(Errors(options));

    /// <summary>Returns the validation errors, or an empty sequence if the options are valid.</summary>
    public static IEnumerable<string> Errors(ShardRouterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var errors = new OptionErrors();
        errors.Check(options.Namespace, Names.IsName(options.Namespace), Names.Rule);
        errors.AddRange(ServerList.Errors(options.Servers, options.Credentials));
        errors.Positive(options.ReconnectMin);
        errors.NotBelow(options.ReconnectMax, options.ReconnectMin);
        return errors;
    }
}
