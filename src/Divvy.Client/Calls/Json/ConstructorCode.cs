using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Tells from its code what a constructor does with the members that reading passes to it.</summary>
internal static class ConstructorCode
{
    /// <summary>Whether reading stores each member as it is.</summary>
    public static bool IsPlain(JsonTypeInfo info) =>
        !UsesTheObject(info) && info.Properties.All(property => Keeps(info, property));

    /// <summary>False: the member is passed to a constructor that may change or reject it.</summary>
    public static bool Keeps(JsonTypeInfo info, JsonPropertyInfo property)
    {
        if (ReadingOf(info) is not { } constructor
            || property.AssociatedParameter is not { IsMemberInitializer: false, Position: var position })
            return true;
        var code = MethodCode.Of(constructor);
        var uses = code.Index().Where(one => one.Item.Argument == position + 1).ToList();
        return uses is [(var at, { Name: "ldarg" })] && at > 0 && code[at - 1].Argument == 0
            && IsStoreOf(property, code[at + 1]) && code.Count(one => IsStoreOf(property, one)) == 1;
    }

    /// <summary>Whether the constructor that gets the members reads a field or passes the object on.</summary>
    public static bool UsesTheObject(JsonTypeInfo info)
    {
        return ReadingOf(info) is { } constructor && MethodCode.Of(constructor).Any(one => one.Member switch
        {
            FieldInfo { IsStatic: false } => one.Name is not "stfld",
            MethodInfo { IsSpecialName: true, Name: ['s', 'e', 't', '_', ..] } => false,
            MethodInfo method => IsOwn(method.DeclaringType) || method.GetParameters().Any(TakesOwn),
            ConstructorInfo other => other.GetParameters().Any(TakesOwn),
            _ => false,
        });

        bool TakesOwn(ParameterInfo parameter) => IsOwn(parameter.ParameterType);

        bool IsOwn(Type? type) => type?.IsAssignableFrom(info.Type) == true;
    }

    public static bool IsStoreOf(JsonPropertyInfo property, MethodCode.Instruction one)
    {
        var member = property.AttributeProvider;
        MemberInfo? target = one.Name is "stfld" ? TypeLayout.FieldOf(member) : (member as PropertyInfo)?.SetMethod;
        return target is not null && one.Member?.HasSameMetadataDefinitionAs(target) == true;
    }

    /// <summary>Null: the object is created before its members are read.</summary>
    private static ConstructorInfo? ReadingOf(JsonTypeInfo info) =>
        info.CreateObject is null ? info.ConstructorAttributeProvider as ConstructorInfo : null;
}
