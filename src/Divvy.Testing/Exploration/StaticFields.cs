using System.CodeDom.Compiler;
using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Divvy.Testing;

/// <summary>Finds the static fields of an application that change. A crash would lose them, but the instances of a test
/// cluster share them, so no injected fault can show that.</summary>
internal sealed class StaticFields
{
    private const BindingFlags AnyAccess = BindingFlags.Public | BindingFlags.NonPublic;
    private const int MaxDepth = 4;
    private const int MaxItems = 10_000;

    private readonly IReadOnlySet<Assembly> application;
    private readonly Dictionary<FieldInfo, int> hashes;

    /// <summary>Remembers the current values.</summary>
    public StaticFields(IReadOnlySet<Assembly> application, ICollection<string> ignored)
    {
        this.application = application;
        hashes = application.SelectMany(TypesOf)
            .Where(type => !type.ContainsGenericParameters && !IsGenerated(type) && !ignored.Contains(type.Name))
            .SelectMany(type => type.GetFields(AnyAccess | BindingFlags.Static))
            .Where(field => !field.IsLiteral && !field.IsDefined(typeof(ThreadStaticAttribute)))
            .Where(field => !ignored.Contains(NameOf(field)))
            .ToDictionary(field => field, Read);
    }

    /// <summary>The name of a field that has changed since; null: none has.</summary>
    public string? FindChanged() =>
        hashes.Where(one => Read(one.Key) != one.Value).Select(one => NameOf(one.Key)).FirstOrDefault();

    /// <summary>The field behind a property has the property's name in angle brackets.</summary>
    private static string NameOf(FieldInfo field) =>
        $"{field.DeclaringType!.Name}.{field.Name.TrimStart('<').Split('>')[0]}";

    private static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partial)
        {
            return partial.Types.OfType<Type>();
        }
    }

    /// <summary>Tools that measure code coverage add classes with counters.</summary>
    private static bool IsGenerated(Type type) =>
        type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false)
        || type.IsDefined(typeof(GeneratedCodeAttribute), inherit: false)
        || type.Namespace?.Split('.') is ["Coverlet", ..] or ["Microsoft", "CodeCoverage", ..]
        || (type.DeclaringType is { } outer && IsGenerated(outer));

    private static bool IsCollection(Type type) =>
        type.IsArray || type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;

    private int Read(FieldInfo field)
    {
        try
        {
            return HashOf(field.GetValue(null), MaxDepth);
        }
        catch (Exception failure) when (failure is TargetInvocationException or TypeInitializationException)
        {
            return 0;
        }
        catch (InvalidOperationException)
        {
            // Another thread is changing a collection.
            return -1;
        }
    }

    /// <summary>Objects of other libraries, such as clients and loggers, count as null.</summary>
    private int HashOf(object? value, int depth)
    {
        if (value is null)
            return 0;
        var type = value.GetType();
        if (value is string || type.IsPrimitive)
            return value.GetHashCode();
        if (depth == 0)
            return 0;
        IEnumerable<object?> parts = value switch
        {
            IEnumerable items when IsCollection(type) =>
                [(items as ICollection)?.Count, .. items.Cast<object?>().Take(MaxItems)],
            _ when type.IsValueType || application.Contains(type.Assembly) =>
                type.GetFields(AnyAccess | BindingFlags.Instance).Select(field => field.GetValue(value)),
            _ => [],
        };
        var left = type.IsValueType ? depth : depth - 1;
        return parts.Aggregate(0, (hash, part) => HashCode.Combine(hash, HashOf(part, left)));
    }
}
