using System.Diagnostics.CodeAnalysis;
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

    /// <summary>The type that a handler binds its key to, if several texts can give one value of it but stay different
    /// keys. Null: there is none.</summary>
    public static Type? FindAmbiguousType(Endpoint endpoint, ShardKey rule)
    {
        if (rule is not { Name: { } name, IsText: false } || Of(endpoint, rule) is not null)
            return null;
        var type = BoundType(endpoint, name) ?? MemberType(endpoint, name);
        return type is null || type == typeof(string) ? null : Nullable.GetUnderlyingType(type) ?? type;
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
            let name = NameOf(bound.ParameterInfo.GetCustomAttributes()) ?? bound.Name
            select (Name: name, Type: bound.ParameterInfo.ParameterType);
        var ofAction =
            from bound in endpoint.Metadata.GetMetadata<ActionDescriptor>()?.Parameters ?? []
            select (Name: bound.BindingInfo?.BinderModelName ?? bound.Name, Type: bound.ParameterType);
        return ofHandler.Concat(ofAction)
            .FirstOrDefault(bound => parameter.Equals(bound.Name, StringComparison.OrdinalIgnoreCase)).Type;
    }

    /// <summary>MVC also binds the properties of an action's model, unless that comes from a body or is a service.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "MVC cannot be trimmed.")]
    private static Type? MemberType(Endpoint endpoint, string name)
    {
        var types =
            from model in endpoint.Metadata.GetMetadata<ActionDescriptor>()?.Parameters ?? []
            where model.BindingInfo?.BindingSource is not { IsGreedy: true }
            from property in model.ParameterType.GetProperties()
            let bound = NameOf(property.GetCustomAttributes()) ?? property.Name
            where property.CanWrite && name.Equals(bound, StringComparison.OrdinalIgnoreCase)
            select property.PropertyType;
        return types.FirstOrDefault();
    }

    private static string? NameOf(IEnumerable<Attribute> attributes) => attributes
        .Select(attribute => attribute switch
        {
            IFromRouteMetadata route => route.Name,
            IFromQueryMetadata query => query.Name,
            IFromHeaderMetadata header => header.Name,
            _ => null,
        })
        .FirstOrDefault(name => name is not null);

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
