using System.Globalization;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>The text of a route value as an endpoint's handler has it: the string that it binds, or what
/// <c>ToString()</c> makes of its <see cref="Guid"/> or integer.</summary>
internal sealed class KeySpelling
{
    private static readonly Type[] Integers =
    [
        typeof(int), typeof(long), typeof(short), typeof(sbyte), typeof(uint), typeof(ulong), typeof(ushort),
        typeof(byte), typeof(Int128),
    ];

    private readonly string parameter;
    private readonly Type type;

    private KeySpelling(string parameter, Type type) => (this.parameter, this.type) = (parameter, type);

    /// <summary>Null: the key is no route value, or neither the handler nor a constraint gives it a known type.
    /// </summary>
    public static KeySpelling? Of(Endpoint endpoint, ShardKey rule)
    {
        if (rule is not { Parameter: { } parameter, IsText: false })
            return null;
        var type = BoundType(endpoint, parameter) ?? ConstrainedType(endpoint, parameter);
        type = type is null ? null : Nullable.GetUnderlyingType(type) ?? type;
        return type == typeof(string) || type == typeof(Guid) || Integers.Contains(type) ? new(parameter, type!) : null;
    }

    /// <summary>Null: the handler cannot bind the value.</summary>
    public string? Read(HttpContext context)
    {
        var text = Convert.ToString(context.GetRouteValue(parameter), CultureInfo.InvariantCulture);
        return type == typeof(string) ? text
            : type == typeof(Guid) ? (Guid.TryParse(text, out var id) ? id.ToString() : null)
            : Int128.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
                ? number.ToString(CultureInfo.InvariantCulture)
            : null;
    }

    private static Type? BoundType(Endpoint endpoint, string parameter)
    {
        var ofHandler =
            from bound in endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
            let route = bound.ParameterInfo.GetCustomAttributes().OfType<IFromRouteMetadata>().FirstOrDefault()
            select (Name: route?.Name ?? bound.Name, Type: bound.ParameterInfo.ParameterType);
        var ofAction =
            from bound in endpoint.Metadata.GetMetadata<ActionDescriptor>()?.Parameters ?? []
            select (Name: bound.BindingInfo?.BinderModelName ?? bound.Name, Type: bound.ParameterType);
        return ofHandler.Concat(ofAction)
            .FirstOrDefault(bound => parameter.Equals(bound.Name, StringComparison.OrdinalIgnoreCase)).Type;
    }

    private static Type? ConstrainedType(Endpoint endpoint, string parameter) =>
        (endpoint as RouteEndpoint)?.RoutePattern.GetParameter(parameter)?.ParameterPolicies
            .Select(policy => policy.Content?.ToUpperInvariant() switch
            {
                "GUID" => typeof(Guid),
                "INT" or "LONG" => typeof(long),
                _ => null,
            })
            .FirstOrDefault(type => type is not null);
}
