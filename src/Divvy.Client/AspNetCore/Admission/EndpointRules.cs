using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Divvy.Client.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Looks at the application's endpoints when it starts, so that a rule that can never find a key is no riddle
/// for the first caller.</summary>
internal static partial class EndpointRules
{
    /// <summary>The namespaces in which endpoints require a shard.</summary>
    /// <exception cref="InvalidOperationException">A rule reads a route parameter its endpoint does not have, or a
    /// namespace is ambiguous or not hosted.</exception>
    public static HashSet<string> Check(IEnumerable<Endpoint> endpoints, IServiceProvider services)
    {
        HashSet<string> used = [];
        var errors = new List<string>();
        foreach (var endpoint in endpoints)
        {
            errors.AddRange(AmbiguousParameters(endpoint, services.GetRequiredService<HostedNamespaces>()));
            if (endpoint.Metadata.GetMetadata<IShardRule>() is not { } rule)
                continue;
            used.Add(NamespaceOf(endpoint, services));
            if (!TryRead(rule, out var key, out var error))
                errors.Add($"{endpoint.DisplayName}: {error}.");
            else if (key.Parameter is { } parameter && endpoint is RouteEndpoint route && !Has(route, parameter))
            {
                errors.Add(
                    $"{endpoint.DisplayName} requires a shard by the route parameter '{parameter}', which its path"
                        + $" '{route.RoutePattern.RawText}' does not have: name a part of the path, or use"
                        + " ShardKey.Header, Query or From.");
            }
            else if (KeySpelling.FindAmbiguousType(endpoint, key) is { } type)
            {
                var logger = services.GetRequiredService<ILogger<ShardHost>>().Escaped();
                LogAmbiguousKey(logger, endpoint.DisplayName, key.Source, type.Name);
            }
        }
        return errors.Count == 0
            ? used
            : throw new InvalidOperationException(string.Join(' ', errors));
    }

    /// <exception cref="InvalidOperationException">The namespace is ambiguous, or not hosted.</exception>
    public static string NamespaceOf(Endpoint endpoint, IServiceProvider services) => HostedNamespaces.Resolve(
        services, endpoint.Metadata.GetRequiredMetadata<IShardRule>().Namespace, endpoint.DisplayName,
        "RequireShard(key, space: \"...\") or [RequireShard(Namespace = \"...\")]");

    [LoggerMessage(
        LogLevel.Warning,
        "The key of {Endpoint} is the text of {Source}, but its handler gets a {Type}. Two spellings of one value, such"
            + " as upper and lower case, would have two owners. Return one spelling from ShardKey.From, or bind a"
            + " string.")]
    private static partial void LogAmbiguousKey(ILogger logger, string? endpoint, string source, string type);

    private static IEnumerable<string> AmbiguousParameters(Endpoint endpoint, HostedNamespaces namespaces) =>
        from parameter in endpoint.Metadata.GetMetadata<MethodInfo>()?.GetParameters() ?? []
        let error = namespaces.FindAmbiguity(parameter.ParameterType)
        where error is not null && !parameter.IsDefined(typeof(FromKeyedServicesAttribute))
        select $"{endpoint.DisplayName}: {error}.";

    /// <summary>False: it is an attribute that contradicts itself.</summary>
    private static bool TryRead(IShardRule rule, [NotNullWhen(true)] out ShardKey? key, out string error)
    {
        try
        {
            (key, error) = (rule.Key, "");
            return true;
        }
        catch (InvalidOperationException mistake)
        {
            (key, error) = (null, mistake.Message);
            return false;
        }
    }

    private static bool Has(RouteEndpoint route, string parameter) =>
        route.RoutePattern.GetParameter(parameter) is not null
        || route.RoutePattern.Defaults.ContainsKey(parameter)
        || route.RoutePattern.RequiredValues.ContainsKey(parameter);
}
