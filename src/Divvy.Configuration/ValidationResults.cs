using Microsoft.Extensions.Options;

namespace Divvy.Configuration;

/// <summary>Reports option errors to the options framework.</summary>
internal static class ValidationResults
{
    public static ValidateOptionsResult Of(IEnumerable<string> errors) =>
        errors.ToList() is { Count: > 0 } all ? ValidateOptionsResult.Fail(all) : ValidateOptionsResult.Success;
}
