using System.Text.Json;

namespace Divvy.Client.Calls.Json;

/// <summary>An object or collection within a stored value, with all that was stored for it. Immutable.</summary>
/// <param name="Path">Where it is in the value.</param>
/// <param name="Json">Its JSON.</param>
/// <param name="Shape">The contract by which this version reads it.</param>
internal sealed record StoredPart(string Path, JsonElement Json, JsonShape Shape)
{
    /// <summary>Equal for the same part of two copies of a stored value.</summary>
    public (string Path, string Text) Place => (Path, Text);

    public string Text => field ??= Json.GetRawText();

    public string Signature => field ??= JsonShape.SignatureOf(Json, Shape);

    public string?[] MemberSignatures => field ??= Shape.MemberSignaturesOf(Json);

    public string? Identifier { get; } = Shape.Members?.IdentifierOf(Json);

    /// <summary>The members or elements that are objects or collections themselves, in order.</summary>
    public IEnumerable<(string Name, StoredPart Part)> Parts
    {
        get
        {
            foreach (var (name, value) in JsonShape.PartsOf(Json))
            {
                var ownName = Shape.Members?.Find(name)?.Name ?? name;
                if (Shape.ShapeOf(name, value) is { } shape)
                    yield return (ownName, new StoredPart($"{Path}/{ownName}", value, shape));
            }
        }
    }

    /// <summary>This part and all objects and collections within it.</summary>
    public IEnumerable<StoredPart> Flatten() => Parts.SelectMany(inner => inner.Part.Flatten()).Prepend(this);

    /// <summary>The <see cref="Parts"/> by name. Of members with the same name, the last one is read.</summary>
    public Dictionary<string, StoredPart> PartsByName()
    {
        Dictionary<string, StoredPart> parts = [];
        foreach (var (name, part) in Parts)
            parts[name] = part;
        return parts;
    }
}
