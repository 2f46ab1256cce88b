using System.Globalization;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;

namespace Divvy.Client.AspNetCore;

/// <summary>Specifies where an endpoint reads the key that determines a request's shard. Immutable.</summary>
public sealed class ShardKey : IShardRule
{
    private readonly Func<HttpContext, StringValues> read;

    private ShardKey(string source, Func<HttpContext, StringValues> read)
    {
        Source = source;
        this.read = read;
    }

    /// <summary>What the key is read from, for people.</summary>
    internal string Source { get; }

    /// <summary>The route parameter it is read from; null: another source.</summary>
    internal string? Parameter { get; private init; }

    /// <summary>The name of its route parameter, header or query parameter; null: a function reads it.</summary>
    internal string? Name { get; private init; }

    /// <summary>The key is the text of the path, whatever the handler makes of it.</summary>
    internal bool IsText { get; private init; }

    ShardKey IShardRule.Key => this;

    /// <summary>Uses a route parameter: <c>player</c> in <c>/players/{player}</c>. The key is the value bound to the
    /// handler's parameter of that name. A <see cref="Guid"/> or an integer is converted with
    /// <c>ToString()</c>.</summary>
    public static ShardKey Route(string parameter) => OfRoute(parameter, isText: false);

    /// <summary>Uses a route parameter as the caller wrote it, with escaped slashes decoded. <c>007</c> and <c>7</c>
    /// are different keys, even if the handler binds a number.</summary>
    public static ShardKey RouteText(string parameter) => OfRoute(parameter, isText: true);

    /// <summary>Uses a request header, or a metadata entry for a gRPC call.</summary>
    public static ShardKey Header(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        return new ShardKey($"the header '{name}'", context => context.Request.Headers[name]) { Name = name };
    }

    /// <summary>Uses a query string parameter: <c>tenant</c> in <c>?tenant=7</c>.</summary>
    public static ShardKey Query(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        return new ShardKey($"the query parameter '{name}'", context => context.Request.Query[name]) { Name = name };
    }

    /// <summary>Uses a function, which returns null if the request has no key. It must return the same key on every
    /// instance, and must not read the body, which may have to be forwarded.</summary>
    public static ShardKey From(Func<HttpContext, string?> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        return new ShardKey("the endpoint's key function", context => selector(context));
    }

    /// <summary>Reads the key of a request, or returns false and describes the problem.</summary>
    public bool TryRead(HttpContext context, out string key, out string problem)
    {
        var values = read(context);
        key = values.Count == 1 ? values[0] ?? "" : "";
        problem = values.Count > 1 ? $"{Source} occurs {values.Count} times, but a request has one key."
            : key.Length == 0 ? $"{Source} is missing or empty; it determines the request's shard."
            : "";
        return problem.Length == 0;
    }

    private static ShardKey OfRoute(string parameter, bool isText)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(parameter);
        return new ShardKey($"the route value '{parameter}'", context => ReadText(context, parameter))
        {
            Name = parameter,
            Parameter = parameter,
            IsText = isText,
        };
    }

    /// <summary>Servers leave an escaped slash in a path as it is, because it does not separate. In a key it is a slash
    /// again, as the caller wrote it, unless the percent sign itself was escaped.</summary>
    private static StringValues ReadText(HttpContext context, string parameter)
    {
        var text = Convert.ToString(context.GetRouteValue(parameter), CultureInfo.InvariantCulture);
        if (text?.Contains("%2F", StringComparison.OrdinalIgnoreCase) != true
            || RawTarget.Of(context).Contains("%252F", StringComparison.OrdinalIgnoreCase))
            return text;
        return text.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
    }
}
