using Divvy.Client.Servers;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Routing;

/// <summary>Validates <see cref="ShardRouterOptions"/> and reports all errors together.</summary>
public sealed class ShardRouterOptionsValidator : IValidateOptions<ShardRouterOptions>
{
    public ValidateOptionsResult Validate(string? name, ShardRouterOptions options)
    {
        var errors = Errors(options).ToList();
        return errors.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(errors);
    }

    /// <summary>Returns the validation errors, or an empty sequence if the options are valid.</summary>
    public static IEnumerable<string> Errors(ShardRouterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return All(options);
    }

    private static IEnumerable<string> All(ShardRouterOptions options)
    {
        if (!Names.IsName(options.Namespace))
            yield return $"Namespace: '{options.Namespace}' is not {Names.Rule}.";
        foreach (var error in ServerList.Errors(options.Servers, options.Credentials))
            yield return error;
        if (options.ReconnectMin <= TimeSpan.Zero)
            yield return $"ReconnectMin: {options.ReconnectMin} is not above 0.";
        if (options.ReconnectMax < options.ReconnectMin)
            yield return $"ReconnectMax: {options.ReconnectMax} is below ReconnectMin ({options.ReconnectMin}).";
    }
}
