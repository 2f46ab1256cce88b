using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Divvy.Client.Calls.Json;

/// <summary>A part of a value in memory, together with the JSON that this version writes for it. Immutable.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.InspectsOnly)]
internal sealed class WrittenPart
{
    /// <param name="name">The member's name, the dictionary's key or the list's index.</param>
    /// <param name="value">The object; null if it is not known.</param>
    /// <param name="json">Its JSON.</param>
    /// <param name="shape">Its contract; null if its inside cannot be followed.</param>
    /// <param name="runsQueries">False: the objects of an iterator stay unknown.</param>
    public WrittenPart(string name, object? value, JsonElement json, JsonShape? shape, bool runsQueries)
    {
        Name = name;
        Json = json;
        Shape = shape;
        Identifier = shape?.Members?.IdentifierOf(json);
        if (value?.GetType() is { } type && TypeLayout.IsOption(type) && shape is not null && shape.Info.Type != type)
            value = type.GetProperty(nameof(Value))!.GetValue(value);
        // A derived type that is not listed with [JsonDerivedType] can be written as another type.
        Value = shape?.Members is null || shape.Info.Type.IsInstanceOfType(value) ? value : null;
        Parts = shape is null ? [] : Split(shape, runsQueries);
    }

    public string Name { get; }

    public object? Value { get; }

    public JsonElement Json { get; }

    public JsonShape? Shape { get; }

    /// <summary>All members or elements, in the order of the JSON.</summary>
    public IReadOnlyList<WrittenPart> Parts { get; }

    public string Signature => field ??= JsonShape.SignatureOf(Json, Shape);

    public string?[] MemberSignatures => field ??= Shape!.MemberSignaturesOf(Json);

    public string? Identifier { get; }

    /// <summary>The object, if it has an identity. Constants and empty collections are often shared.</summary>
    public object? Instance => Value switch
    {
        null or ValueType => null,
        string text when text == "" || ReferenceEquals(string.IsInterned(text), text) => null,
        _ when Shape?.Members is null && Json.ValueKind == JsonValueKind.Object && Json.GetPropertyCount() == 0 => null,
        _ when Json.ValueKind == JsonValueKind.Array && Json.GetArrayLength() == 0 => null,
        _ => Value,
    };

    /// <summary>This part and all objects and collections within it.</summary>
    public IEnumerable<WrittenPart> Flatten() =>
        Shape is null ? [] : Parts.SelectMany(part => part.Flatten()).Prepend(this);

    private List<WrittenPart> Split(JsonShape shape, bool runsQueries)
    {
        var parts = JsonShape.PartsOf(Json).ToList();
        var elements = shape.Members is null && (runsQueries || Value is not IEnumerator) ? ElementsOf(Value) : [];
        List<WrittenPart> split = new(parts.Count);
        foreach (var (name, json) in parts)
        {
            object? value = null;
            if (shape.Members is null && elements.Count == parts.Count)
                value = elements[split.Count];
            else if (shape.Members is not null && Value is not null && shape.TypeOf(name) is not null)
                value = shape.Members.Find(name)!.Get!(Value);
            split.Add(new WrittenPart(name, value, json, shape.ShapeOf(name, json), runsQueries));
        }

        return split;
    }

    private List<object?> ElementsOf(object? collection)
    {
        if (collection is not IEnumerable elements)
            return [];
        if (Json.ValueKind == JsonValueKind.Array)
            return [.. elements.Cast<object?>()];
        List<object?> values = [];
        if (collection is IDictionary dictionary)
        {
            foreach (DictionaryEntry entry in dictionary)
                values.Add(entry.Value);
        }
        else
        {
            foreach (var pair in elements)
                values.Add(pair.GetType().GetProperty(nameof(DictionaryEntry.Value))?.GetValue(pair));
        }

        return values;
    }
}
