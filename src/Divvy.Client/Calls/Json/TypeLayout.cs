using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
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

    private const byte LoadThis = 0x02;
    private const byte LoadArgument = 0x0E;
    private const byte Call = 0x28;
    private const byte Return = 0x2A;
    private const byte LoadField = 0x7B;
    private const byte StoreField = 0x7D;

    /// <summary>All instance fields, those of base classes first.</summary>
    public static IEnumerable<FieldInfo> Fields(Type? type) =>
        type is null ? [] : Fields(type.BaseType).Concat(type.GetFields(Declared));

    /// <summary>The fields without those that are ignored or that hold no data.</summary>
    public static List<FieldInfo> StateFields(Type type) =>
        [.. Fields(type).Where(field => !IsIgnored(field, IsNamed(field) ? null : type) && !IsTransient(field))];

    public static bool IsFramework(Type type) =>
        type.Assembly.GetName().Name?.StartsWith("System.", StringComparison.Ordinal) == true;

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
        return CodeOf(getter) switch
        {
            [LoadThis, LoadField, _, _, _, _, Return] code => Resolve(getter, code.AsSpan(2)) as FieldInfo,
            [0, LoadThis, LoadField, _, _, _, _, 0x0A, 0x2B, 0, 0x06, Return] code =>
                Resolve(getter, code.AsSpan(3)) as FieldInfo,
            _ => null,
        };
    }

    /// <summary>Whether setting a member may do more than store the value.</summary>
    public static bool HasCustomSetter(ICustomAttributeProvider? member) =>
        member is PropertyInfo { SetMethod: { } setter } && !IsGenerated(setter)
        && !(CodeOf(setter) is [LoadThis, LoadThis + 1, StoreField, _, _, _, _, Return] code
            && Resolve(setter, code.AsSpan(3)).Equals(FieldOf(member)));

    /// <summary>Whether a constructor assigns a parameter to a member unchanged, and does not touch it again.</summary>
    public static bool Assigns(ConstructorInfo constructor, int position, ICustomAttributeProvider? member)
    {
        var (code, argument) = (CodeOf(constructor), (byte)(position + 1));
        byte[] load = argument <= 3 ? [LoadThis, (byte)(LoadThis + argument)] : [LoadThis, LoadArgument, argument];
        foreach (var store in (ReadOnlySpan<byte>)[StoreField, Call])
        {
            var at = code.AsSpan().IndexOf([.. load, store]);
            if (at < 0 || code.Length < at + load.Length + 5)
                continue;
            var token = code.AsSpan(at + load.Length + 1, 4);
            MemberInfo? target = store == StoreField ? FieldOf(member) : (member as PropertyInfo)?.SetMethod;
            if (target is not null && code.AsSpan().Count(token) == 1
                && Resolve(constructor, token).HasSameMetadataDefinitionAs(target))
                return true;
        }

        return false;
    }

    private static bool IsGenerated(MemberInfo member) => member.IsDefined(typeof(CompilerGeneratedAttribute));

    private static byte[] CodeOf(MethodBase method) =>
        RuntimeFeature.IsDynamicCodeSupported ? method.GetMethodBody()?.GetILAsByteArray() ?? [] : [];

    private static MemberInfo Resolve(MethodBase method, ReadOnlySpan<byte> token) => method.Module.ResolveMember(
        BinaryPrimitives.ReadInt32LittleEndian(token), method.DeclaringType!.GetGenericArguments(), null)!;

    private static bool IsIgnored(FieldInfo field, Type? type) => type is null
        ? IsIgnored(field) || field.IsDefined(typeof(NonSerializedAttribute))
        : IsIgnored(field, type.BaseType) || type.GetProperties(Declared).Any(property => IsIgnored(property)
            && (FieldOf(property) is { } own ? own.HasSameMetadataDefinitionAs(field) : IsNamedLike(field, property)));

    /// <summary>A field with a name in JSON is stored even if its property is ignored.</summary>
    private static bool IsNamed(FieldInfo field) => field.IsDefined(typeof(JsonPropertyNameAttribute));

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    private static bool IsTransient(FieldInfo field) =>
        field.FieldType == typeof(Lock) || field.FieldType == typeof(SemaphoreSlim)
        || field.FieldType == typeof(ReaderWriterLockSlim) || field.FieldType.IsAssignableTo(typeof(ILogger))
        || field.DeclaringType!.GetEvent(field.Name, Declared) is not null;
}
