using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>JSON has no place for the comparer of a set or dictionary. A member gets back the one that its initializer
/// gives it; any other comparer fails the write.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.InspectsOnly)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.InspectsOnly)]
internal static class CollectionComparers
{
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Properties = [];
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Inner = [];
    private static readonly ConcurrentDictionary<Type, bool> IsDefault = [];

    /// <summary>The collection that is written next, if its owner restores its comparer.</summary>
    [ThreadStatic]
    private static object? restored;

    /// <summary>Whether the behavior of a collection of this declared type depends on its comparer.</summary>
    public static bool IsVisibleThrough(Type type) => type.IsInterface
        ? type.IsAssignableTo(typeof(IEnumerable)) && (type.Name.Contains("Set", StringComparison.Ordinal)
            || type.Name.Contains("Dictionary", StringComparison.Ordinal) || type.Name == typeof(ICollection<>).Name)
        : type.IsAssignableTo(typeof(IEnumerable)) && PropertyOf(type) is not null;

    public static void Check(object collection)
    {
        if (ReferenceEquals(collection, restored))
        {
            restored = null;
        }
        else if (!TrialCopy.IsCopying && CustomOf(collection) is { } comparer)
        {
            throw new JsonException(
                $"Its comparer, a {TypeNames.Of(comparer.GetType())}, would be lost. Make the collection a"
                + " member whose initializer sets the comparer, or normalize the keys.");
        }
    }

    public static void Preserve(JsonPropertyInfo property, FieldInfo field, JsonTypeInfo info)
    {
        if (property.IsExtensionData || property.CustomConverter is not null
            || !IsVisibleThrough(property.PropertyType))
            return;
        if (property.Set is { } set)
            property.Set = (owner, value) => set(owner, Like(field.GetValue(owner), value));
        var get = property.Get!;
        object? verified = null;
        var initial = new Lazy<object?>(() => FindInitial(field, info));
        property.Get = owner =>
        {
            var value = get(owner);
            if (value is not null && IsReadLike(initial.Value, value))
                InexactWrite.Note();
            if (!TrialCopy.IsCopying && CustomOf(value) is { } comparer
                && (AreEqual(comparer, verified) || AreEqual(comparer, CustomOf(get(TrialCopy.Of(owner, info))))))
                (verified, restored) = (comparer, value);
            return value;
        };
    }

    /// <summary>A member's initial collection; null: reading creates none like it.</summary>
    private static object? FindInitial(FieldInfo field, JsonTypeInfo owner)
    {
        var constructor = owner.ConstructorAttributeProvider as ConstructorInfo;
        var blank = owner.CreateObject?.Invoke() ?? new DefaultFactory(owner.Type, constructor).Create();
        if (field.GetValue(blank) is not { } initial || PropertyOf(initial.GetType()) is not { } comparer)
            return null;
        return initial.GetType().GetConstructor([comparer.PropertyType]) is null ? null : initial;
    }

    /// <summary>Whether an assigned collection is read with the type or comparer of the initial one, and not its own.
    /// </summary>
    private static bool IsReadLike(object? initial, object assigned) =>
        initial is not null
        && (initial.GetType() != assigned.GetType() || (CustomOf(initial) is not null && CustomOf(assigned) is null));

    private static bool AreEqual(object comparer, object? other) => comparer.Equals(other)
        || (comparer.GetType() == other?.GetType() && TypeLayout.Fields(comparer.GetType())
            .All(field => Equals(field.GetValue(comparer), field.GetValue(other))));

    [DynamicDependency("Comparer", typeof(HashSet<>))]
    [DynamicDependency("Comparer", typeof(Dictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedSet<>))]
    [DynamicDependency("Comparer", typeof(SortedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedList<,>))]
    [DynamicDependency("Comparer", typeof(OrderedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(ConcurrentDictionary<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableHashSet<>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableSortedSet<>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableDictionary<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableSortedDictionary<,>))]
    private static PropertyInfo? PropertyOf(Type type) =>
        Properties.GetOrAdd(type, static type => type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer"));

    /// <summary>Null if the collection behaves as it does with the default comparer.</summary>
    public static object? CustomOf(object? collection)
    {
        if (collection is not null && InnerOf(collection.GetType()) is { } inner)
            return CustomOf(inner.GetValue(collection));
        if (collection is null || PropertyOf(collection.GetType()) is not { } property
            || property.GetValue(collection) is not { } comparer)
            return null;
        if (ReferenceEquals(comparer, StringComparer.Ordinal))
            return property.PropertyType == typeof(IEqualityComparer<string>) ? null : comparer;
        return IsDefault.GetOrAdd(comparer.GetType(), IsDefaultComparer) ? null : comparer;
    }

    /// <summary>The property with the collection that <c>AsReadOnly()</c> has wrapped; null: it is another type.
    /// </summary>
    [DynamicDependency("Dictionary", typeof(ReadOnlyDictionary<,>))]
    [DynamicDependency("Set", typeof(ReadOnlySet<>))]
    private static PropertyInfo? InnerOf(Type type) => Inner.GetOrAdd(type, static type =>
    {
        const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
        var isWrapper = type.IsGenericType && type.Namespace == typeof(ReadOnlySet<>).Namespace;
        return isWrapper ? type.GetProperty("Dictionary", Hidden) ?? type.GetProperty("Set", Hidden) : null;
    });

    /// <summary>The runtime's subclasses of <see cref="Comparer{T}"/> and <see cref="EqualityComparer{T}"/> that have
    /// no state are the default comparers.</summary>
    private static bool IsDefaultComparer(Type type) => type.Assembly == typeof(object).Assembly
        && type.BaseType is { IsGenericType: true } && !TypeLayout.Fields(type).Any();

    /// <summary>The elements of <paramref name="read"/> in a collection like the initializer's, unless that would
    /// merge some. The value was then written from another kind of collection.</summary>
    private static object? Like(object? initial, object? read)
    {
        if (initial is null || read is null || PropertyOf(initial.GetType()) is not { } property
            || (initial.GetType() == read.GetType() && CustomOf(initial) is null)
            || initial.GetType().GetConstructor([property.PropertyType]) is not { } constructor)
            return read;
        var like = constructor.Invoke([property.GetValue(initial)]);
        if (like is IDictionary target && read is IDictionary source)
        {
            foreach (DictionaryEntry entry in source)
                target[entry.Key] = entry.Value;
        }
        else if (like is not IDictionary && like.GetType().GetMethod(nameof(IList.Add)) is { } add)
        {
            foreach (var item in (IEnumerable)read)
                add.Invoke(like, [item]);
        }
        else
        {
            return read;
        }

        return CountOf(like) == CountOf(read) ? like : read;
    }

    private static int CountOf(object collection) => ((IEnumerable)collection).Cast<object?>().Count();
}
