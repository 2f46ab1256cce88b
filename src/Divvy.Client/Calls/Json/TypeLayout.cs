using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Calls.Json;

/// <summary>Finds the fields in which a type keeps its state, and how its properties relate to them.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.InspectsOnly)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.InspectsOnly)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.InspectsOnly)]
internal static class TypeLayout
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>All instance fields, those of base classes first.</summary>
    public static IEnumerable<FieldInfo> Fields(Type? type) =>
        type is null ? [] : Fields(type.BaseType).Concat(type.GetFields(Declared));

    /// <summary>The fields without those that are ignored or that hold no data.</summary>
    public static List<FieldInfo> StateFields(Type type) =>
        [.. Fields(type).Where(field => !IsIgnored(field, IsNamed(field) ? null : type) && !IsTransient(field))];

    /// <summary>The fields that hold data, and that an attribute excludes.</summary>
    public static IEnumerable<FieldInfo> IgnoredFields(Type type) =>
        Fields(type).Except(StateFields(type)).Where(field => !IsTransient(field));

    public static bool IsFramework(Type type) =>
        type.Assembly.GetName().Name?.StartsWith("System.", StringComparison.Ordinal) == true;

    /// <summary>Whether two objects of a type can be equal.</summary>
    public static bool HasEquals(Type type) =>
        type.GetMethod(nameof(Equals), [typeof(object)]) is { } equals && equals.DeclaringType != typeof(object);

    /// <summary>Whether a type is an option of F#.</summary>
    public static bool IsOption(Type type) =>
        type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" };

    /// <summary>The type inside a nullable struct or an option, whose JSON is that of its value or null. Null for any
    /// other contract, such as a generated one, which writes an option as an object.</summary>
    public static Type? WrappedIn(JsonTypeInfo info) =>
        IsOption(info.Type) ? info.ElementType : Nullable.GetUnderlyingType(info.Type);

    /// <summary>The contract of a type, or of the one that it wraps.</summary>
    public static JsonTypeInfo Unwrap(Type type, JsonSerializerOptions options) =>
        options.GetTypeInfo(type) is var info && WrappedIn(info) is { } inner ? Unwrap(inner, options) : info;

    /// <summary>Whether reading chooses among several types by looking at the JSON, and not by a discriminator. Divvy
    /// cannot repeat that choice, so it does not look into such values.</summary>
    public static bool IsClassified(JsonTypeInfo info) =>
        info.Kind == JsonTypeInfoKind.Union || info.TypeClassifier is not null;

    /// <summary>The policy that names a type's members.</summary>
    public static JsonNamingPolicy? NamingOf(JsonTypeInfo info) =>
        info.Type.GetCustomAttribute<JsonNamingPolicyAttribute>(inherit: false)?.NamingPolicy
        ?? info.Options.PropertyNamingPolicy;

    /// <summary>Whether a value is immutable, is compared by value and is one JSON token.</summary>
    public static bool IsScalar(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsEnum || Type.GetTypeCode(type) >= TypeCode.Boolean || type == typeof(Guid)
            || type == typeof(DateTimeOffset) || type == typeof(TimeSpan) || type == typeof(DateOnly)
            || type == typeof(TimeOnly);
    }

    /// <summary><c>total</c> for <c>_total</c>, <c>m_total</c>, and the fields that the compiler generates for a
    /// property or a primary constructor's parameter.</summary>
    public static string NameOf(FieldInfo field) => field.Name switch
    {
        ['<', .. var rest] when rest.LastIndexOf('>') is > 0 and var end => rest[..end],
        ['m', '_', .. var rest] => rest,
        var name => name.TrimStart('_'),
    };

    public static bool IsNamedLike(FieldInfo field, MemberInfo member) =>
        NameOf(field).Equals(member.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>The field that a member returns unchanged; null if its getter does anything else.</summary>
    public static FieldInfo? FieldOf(ICustomAttributeProvider? member)
    {
        if (member is not PropertyInfo { GetMethod: { } getter } property)
            return member as FieldInfo;
        if (IsGenerated(getter) && property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Declared)
            is { } backing)
            return backing;
        // The second form is a getter with a block body in a debug build.
        return MethodCode.Of(getter) switch
        {
            [{ Argument: 0 }, { Name: "ldfld" } load, { Name: "ret" }] => load.Member as FieldInfo,
            [{ Argument: 0 }, { Name: "ldfld" } load, { Name: "stloc.0" }, { Name: "br" }, { Name: "ldloc.0" }, _] =>
                load.Member as FieldInfo,
            _ => null,
        };
    }

    /// <summary>Creates the converter that a member's attribute names for a type; null: it has none.</summary>
    public static JsonConverter? ConverterOf(ICustomAttributeProvider? member, Type type) =>
        (member as MemberInfo)?.GetCustomAttribute<JsonConverterAttribute>() is { } attribute
            ? attribute.CreateConverter(type) ?? (JsonConverter?)Activator.CreateInstance(attribute.ConverterType!)
            : null;

    /// <summary>Whether setting a member may do more than store the value.</summary>
    public static bool HasCustomSetter(ICustomAttributeProvider? member) =>
        member is PropertyInfo { SetMethod: { } setter } && !IsGenerated(setter)
        && !(MethodCode.Of(setter) is [{ Argument: 0 }, { Argument: 1 }, { Name: "stfld" } store, { Name: "ret" }]
            && store.Member?.Equals(FieldOf(member)) == true);

    /// <summary>Whether a property's setter has no field of its own, or also sets the data of another member.</summary>
    public static bool SetsOtherMembers(ICustomAttributeProvider? member)
    {
        if (member is not PropertyInfo { SetMethod: { } setter, DeclaringType: { } type } property
            || IsGenerated(setter))
            return false;
        if ((FieldOf(property) ?? Fields(type).FirstOrDefault(field => IsNamedLike(field, property))) is not { } own)
            return true;
        var others = type.GetProperties().Where(one => one.Name != property.Name && one.CanWrite && !IsIgnored(one));
        var written = MethodCode.Of(setter).Where(one => one.Name is "stfld" or "call" or "callvirt")
            .Select(one => one.Member).OfType<MemberInfo>().ToList();
        return own.IsPublic || others.Any(other => IsWritten(other.SetMethod) || IsWritten(FieldOf(other)));

        bool IsWritten(MemberInfo? target) => target is not null && written.Exists(target.HasSameMetadataDefinitionAs);
    }

    public static bool IsLazy(FieldInfo field) =>
        field.FieldType.IsGenericType && field.FieldType.GetGenericTypeDefinition() == typeof(Lazy<>);

    /// <summary>Whether a lazy field can be more than a cache: several constructors set it, and one of them captures
    /// its arguments.</summary>
    public static bool MayHoldArguments(FieldInfo field)
    {
        var constructors = IsLazy(field) ? field.DeclaringType!.GetConstructors(Declared) : [];
        var setting = constructors.Where(one => !IsGenerated(one)).Select(MethodCode.Of).Where(Sets).ToList();
        return setting.Count > 1 && setting.SelectMany(code => code).Any(
            one => one is { Name: "newobj", Member.DeclaringType: { } closure } && IsGenerated(closure));

        bool Sets(MethodCode.Instruction[] code) =>
            code.Any(one => one.Name is "stfld" && one.Member?.HasSameMetadataDefinitionAs(field) == true);
    }

    /// <summary>Whether a null in a private field only shows that another constructor has made the object. The
    /// constructor for JSON then needs that field to restore an ignored one.</summary>
    public static bool IsRebuiltIfNull(FieldInfo field) =>
        field is { IsPrivate: true, IsInitOnly: true, Name: not ['<', ..], DeclaringType: { } type }
        && type.GetConstructors(Declared).Any(one => one.IsDefined(typeof(JsonConstructorAttribute)))
        && type.GetProperties(Declared).Any(property => IsIgnored(property) && FieldOf(property) is null
            && type.GetFields(Declared).Any(other => IsBehind(other, property)));

    private static bool IsGenerated(MemberInfo member) => member.IsDefined(typeof(CompilerGeneratedAttribute));

    private static bool IsIgnored(FieldInfo field, Type? type) => type is null
        ? IsIgnored(field) || field.IsDefined(typeof(NonSerializedAttribute))
        : IsIgnored(field, type.BaseType) || type.GetProperties(Declared).Any(property => IsIgnored(property)
            && (FieldOf(property) is { } own ? own.HasSameMetadataDefinitionAs(field) : IsBehind(field, property)));

    /// <summary>Whether a field has the name of a property, and can hold its value or a cache of it.</summary>
    private static bool IsBehind(FieldInfo field, PropertyInfo property) => IsNamedLike(field, property)
        && !(IsScalar(field.FieldType) && IsScalar(property.PropertyType)
            && (Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType)
                != (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType));

    /// <summary>A field with a name in JSON is stored even if its property is ignored.</summary>
    private static bool IsNamed(FieldInfo field) => field.IsDefined(typeof(JsonPropertyNameAttribute));

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    private static bool IsTransient(FieldInfo field) =>
        field.FieldType == typeof(Lock) || field.FieldType == typeof(SemaphoreSlim)
        || field.FieldType == typeof(ReaderWriterLockSlim) || field.FieldType.IsAssignableTo(typeof(ILogger))
        || field.DeclaringType!.GetEvent(field.Name, Declared) is not null;
}
