using System.Text.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Migrations;

/// <summary>Collects the migrations that would run if an instance read some JSON. It makes the same choices as
/// <c>JsonTranslator</c>, without the application's code. Pure.</summary>
internal sealed class MigrationNeeds(ShapeIndex shapes, StoredForms forms)
{
    private static readonly JsonDocumentOptions anyDepth = new() { MaxDepth = 1000 };

    public HashSet<RecordedMigration> Found { get; } = [];

    /// <summary>Whether a value was not JSON, so that its needs are unknown.</summary>
    public bool HasUnreadable { get; private set; }

    public void Add(ReadOnlyMemory<byte> json, string type)
    {
        try
        {
            using var document = JsonDocument.Parse(json, anyDepth);
            Add(new StoredJson(document.RootElement, Marks.Of(json.Span), default), shapes[type]);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // Invalid text shows only when a string or a name is read.
            HasUnreadable = true;
        }
    }

    private void Add(StoredJson part, TypeShape type)
    {
        var formers = shapes.FormersOf(type);
        var takesNull = type.IsNeverNull || formers.Exists(former => former.IsNullable);
        var isConverted = formers.Count > 0 && (part.Json.ValueKind != JsonValueKind.Null || takesNull);
        var sources = isConverted ? forms.SourcesOf(type, part.Position, part.Mark, formers) : [];
        // A value that fits several types may need the migration.
        var source = ShapeFit.Narrow(part.Json, sources, shapes).LastOrDefault() ?? type;
        if (source.Name != type.Name)
        {
            var chain = RecordedMigration.Into([type, .. shapes.FormersOf(type)]);
            Found.UnionWith(chain.Where(step => IsOrFollows(shapes[step.From], source)));
        }
        AddParts(part, source);
    }

    private bool IsOrFollows(TypeShape type, TypeShape source) =>
        shapes.FormersOf(type).Append(type).Any(former => former.Name == source.Name);

    private void AddParts(StoredJson part, TypeShape type)
    {
        var json = part.Json;
        switch (type.Kind, json.ValueKind)
        {
            case (_, not JsonValueKind.Null) when type.IsNullable:
                Add(part, shapes[type.Element]);
                break;
            case (TypeKind.List, JsonValueKind.Array):
                foreach (var element in json.EnumerateArray())
                    Add(part.Element(element), shapes[type.Element]);
                break;
            case (TypeKind.Dictionary, JsonValueKind.Object):
                foreach (var entry in json.EnumerateObject())
                    Add(part.Element(entry.Value), shapes[type.Element]);
                break;
            case (TypeKind.Object, JsonValueKind.Object):
                AddMembers(json, type);
                break;
        }
    }

    private void AddMembers(JsonElement json, TypeShape type)
    {
        var derived = type.DerivedNameOf(json) is { } name ? type.FindDerived(name) : null;
        if (derived is not null && derived.Type != type.Name)
        {
            Add(StoredJson.Derived(json, type, derived), shapes[derived.Type]);
            return;
        }
        foreach (var part in json.EnumerateObject())
        {
            if (type.Find(part.Name) is { } member)
                Add(StoredJson.Member(json, part.Value, new(type.Name, member.Name)), shapes[member.Type]);
        }
    }
}
