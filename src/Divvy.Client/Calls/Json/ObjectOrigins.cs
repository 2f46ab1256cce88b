using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Divvy.Client.Calls.Json;

/// <summary>Remembers which part of a stored value each object in memory stands for. Only values that have unknown
/// members are recorded.</summary>
/// <remarks>A copy made by <c>with</c> is another object, but it shares the strings and objects in its unchanged
/// members with the original. Reading creates each of them separately, so they show what the copy was made from.
/// </remarks>
internal sealed class ObjectOrigins
{
    /// <summary>Reading has created these objects, so their origin holds wherever they are written.</summary>
    private static readonly ConditionalWeakTable<object, Origin> read = [];

    private static volatile bool hasRead;

    /// <summary>The origins within one value that was written. The application's own objects can be shared between
    /// values, so they are recorded only here. Null: the object occurs twice.</summary>
    private Dictionary<object, Origin?> Written { get; init; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether this process has read any value with unknown members.</summary>
    public static bool HasRead => hasRead;

    /// <summary>Only the objects that were read in this scope have an origin. Null: all do.</summary>
    private object? Scope { get; init; }

    /// <summary>Whether reading a value with unknown members has created this object.</summary>
    public static bool WasRead<T>(T value) => hasRead && value is not null && read.TryGetValue(value, out _);

    /// <summary>Records the objects that were just read from a stored value.</summary>
    public static void NoteRead(WrittenPart value, StoredPart stored, object scope)
    {
        hasRead = true;
        Pair(value, stored, owner: null, (instance, origin) =>
        {
            // A constructor or setter has supplied an object that it also gives to others.
            if (!read.TryAdd(instance, origin with { Scope = scope }))
                read.AddOrUpdate(instance, new Origin(null, null, ""));
        });
    }

    /// <summary>Records the objects of a value that was just written.</summary>
    public static ObjectOrigins OfWritten(WrittenPart value, StoredPart stored)
    {
        var origins = new ObjectOrigins();
        Pair(value, stored, owner: null, (instance, origin) =>
        {
            // A string of the application can be shared by unrelated objects.
            if (instance is string && !WasRead(instance))
                return;
            if (!origins.Written.TryAdd(instance, origin))
                origins.Written[instance] = null;
        });
        return origins;
    }

    public ObjectOrigins Within(object scope) => new() { Written = Written, Scope = scope };

    /// <summary>The part that this very object stands for.</summary>
    public StoredPart? FindSame(WrittenPart part) =>
        Find(part)?.Part is { } stored && IsOfSameType(part, stored) ? stored : null;

    /// <summary>The one part whose members this object shares.</summary>
    public StoredPart? FindOriginal(WrittenPart part)
    {
        StoredPart? original = null;
        foreach (var member in part.Shape?.Members is null ? [] : part.Parts)
        {
            var origin = Find(member);
            if (origin?.Owner is not { } owner || origin.Name != member.Name || !IsOfSameType(part, owner))
                continue;
            if (original is not null && original.Place != owner.Place)
                return null;
            original = owner;
        }

        return original;
    }

    private static bool IsOfSameType(WrittenPart part, StoredPart stored) =>
        stored.Shape.Info.Type == part.Shape?.Info.Type;

    private Origin? Find(WrittenPart part)
    {
        if (part.Instance is not { } instance)
            return null;
        if (Written.TryGetValue(instance, out var origin))
            return origin;
        return read.TryGetValue(instance, out origin) && (Scope is null || origin.Scope == Scope) ? origin : null;
    }

    private static void Pair(WrittenPart value, StoredPart stored, StoredPart? owner, Action<object, Origin> record)
    {
        if (value.Instance is { } instance)
            record(instance, new Origin(stored, owner, value.Name));
        if (value.Json.ValueKind == JsonValueKind.Array)
        {
            foreach (var (element, storedElement) in PairElements(value, stored))
                Pair(element, storedElement, owner: null, record);
            return;
        }

        var members = stored.Shape.Members;
        var storedParts = stored.PartsByName();
        foreach (var part in value.Parts)
        {
            if (storedParts.TryGetValue(part.Name, out var storedPart))
            {
                if (IsOfSameType(part, storedPart))
                    Pair(part, storedPart, members is null ? null : stored, record);
            }
            else if (part.Instance is IEnumerable && members?.Find(part.Name) is { } property
                && members.ValueOf(stored.Json, property) is { } json && JsonElement.DeepEquals(json, part.Json))
            {
                record(part.Instance, new Origin(null, stored, part.Name));
            }
        }
    }

    /// <summary>A set or a constructor can change the order of the elements, so they are paired by their content.
    /// </summary>
    private static IEnumerable<(WrittenPart, StoredPart)> PairElements(WrittenPart list, StoredPart stored)
    {
        var elements = list.Parts.Where(part => part.Shape is not null).ToList();
        var storedElements = stored.Parts.Select(element => element.Part).ToList();
        var bySignature = storedElements.GroupBy(element => element.Signature)
            .ToDictionary(equal => equal.Key, equal => new Queue<StoredPart>(equal));
        List<(WrittenPart, StoredPart)> pairs = [];
        foreach (var element in elements)
        {
            if (bySignature.TryGetValue(element.Signature, out var equal) && equal.TryDequeue(out var match))
                pairs.Add((element, match));
        }

        // Reading has changed some elements, for example by giving a new member its default value.
        var keepsOrder = list.Value is IList && elements.Count == storedElements.Count;
        return pairs.Count < elements.Count && keepsOrder
            ? elements.Zip(storedElements).Where(pair => IsOfSameType(pair.First, pair.Second))
            : pairs;
    }

    /// <param name="Part">What the object stands for; null for a string or a collection of scalars.</param>
    /// <param name="Owner">The object that it is a member of, if any.</param>
    /// <param name="Name">The name of that member.</param>
    private sealed record Origin(StoredPart? Part, StoredPart? Owner, string Name)
    {
        /// <summary>Decides what the enums and marks in its JSON mean.</summary>
        public object? Scope { get; init; }
    }
}
