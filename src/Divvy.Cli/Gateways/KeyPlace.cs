using System.Diagnostics.CodeAnalysis;
using Divvy.Client.AspNetCore;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Divvy.Cli.Gateways;

/// <summary>Where requests have their key, as typed: <c>/players/{player}</c>, <c>header:X-Tenant</c> or
/// <c>query:tenant</c>.</summary>
/// <param name="Pattern">Which requests: whatever is below a path counts with it.</param>
/// <param name="Key">Where their key is.</param>
internal sealed record KeyPlace(string Pattern, ShardKey Key)
{
    /// <summary>Whatever follows.</summary>
    public const string Rest = "{**divvyRest}";

    public static bool TryParse(string text, [NotNullWhen(true)] out KeyPlace? place, out string error)
    {
        place = null;
        error = $"'{text}' is not a key location: use a path with one parameter, such as /players/{{player}},"
            + " or header:NAME, or query:NAME.";
        var name = text[(text.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim();
        if (name.Length > 0 && text.StartsWith("header:", StringComparison.OrdinalIgnoreCase))
            place = new KeyPlace($"/{Rest}", ShardKey.Header(name));
        else if (name.Length > 0 && text.StartsWith("query:", StringComparison.OrdinalIgnoreCase))
            place = new KeyPlace($"/{Rest}", ShardKey.Query(name));
        else if (text.StartsWith('/') && ParameterOf(text) is { } parameter)
            place = new KeyPlace($"{text.TrimEnd('/')}/{Rest}", ShardKey.Route(parameter));
        return place is not null;
    }

    private static string? ParameterOf(string pattern)
    {
        try
        {
            return RoutePatternFactory.Parse(pattern).Parameters is [{ IsCatchAll: false } only] ? only.Name : null;
        }
        catch (RoutePatternException)
        {
            return null;
        }
    }
}
