using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text.Json;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Framing;
using Divvy.Records.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>Rewrites JSON between the form in which a namespace stores it and the form of this build's types. It copies
/// every part that needs no change. Thread-safe.</summary>
internal sealed class JsonTranslator(TypeCatalog catalog, ShapeBinding binding)
{
    private static readonly JsonReaderOptions anyDepth = new() { MaxDepth = 1000 };

    private readonly ConcurrentDictionary<string, TypePlan> plans = [];
    private readonly ConcurrentDictionary<string, Translation> needs = [];

    private ShapeIndex Shapes => catalog.Shapes;

    private JsonCallSerializer Serializer => (JsonCallSerializer)catalog.Serializer;

    /// <summary>The translations that can change a value of a type, at any depth.</summary>
    public Translation NeedsOf(string type) => needs.TryGetValue(type, out var known)
        ? known
        : needs[type] = Shapes.Reach([type]).Aggregate(Translation.None, (all, part) => all | PlanOf(part).Needs);

    /// <inheritdoc cref="TypeHistory.Explains"/>
    public bool Explains(Type type, string member) =>
        binding != ShapeBinding.None && binding.HistoryOf(catalog.Describe(type))?.Explains(member) == true;

    public byte[] Translate(ReadOnlySpan<byte> json, string type, Translation direction)
    {
        var reader = new Utf8JsonReader(json, anyDepth);
        using var document = JsonDocument.ParseValue(ref reader);
        return Capture(writer => Write(writer, document.RootElement, Shapes[type], direction));
    }

    private static byte[] Capture(Action<Utf8JsonWriter> write)
    {
        using var output = Scratch.Rent();
        using (var writer = new Utf8JsonWriter(output, new JsonWriterOptions { SkipValidation = true }))
            write(writer);
        return output.Written.ToArray();
    }

    private static void Copy(Utf8JsonWriter writer, JsonElement json) =>
        writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(json), skipInputValidation: true);

    private TypePlan PlanOf(TypeShape type) =>
        plans.TryGetValue(type.Name, out var plan) ? plan : plans[type.Name] = new(type, binding);

    private void Write(Utf8JsonWriter writer, JsonElement json, TypeShape type, Translation direction)
    {
        if (!NeedsOf(type.Name).HasFlag(direction))
            Copy(writer, json);
        else if (direction == Translation.Write && type.WrittenAs is not "" && json.ValueKind != JsonValueKind.Null)
            WriteAs(writer, Revert(json, type), Shapes[type.WrittenAs], direction);
        else if (direction != Translation.Write && ShapeFit.Choose(json, type, Shapes) is var source && source != type)
            writer.WriteRawValue(Migrate(json, source, type, direction), skipInputValidation: true);
        else
            WriteAs(writer, json, type, direction);
    }

    private void WriteAs(Utf8JsonWriter writer, JsonElement json, TypeShape type, Translation direction)
    {
        if (direction == Translation.Write && json.ValueKind != JsonValueKind.Null)
            CheckRange(json, type);
        switch (type.Kind, json.ValueKind)
        {
            case (TypeKind.Enum or TypeKind.Flags, JsonValueKind.Number) when json.TryGetInt64(out var number):
                writer.WriteNumberValue(PlanOf(type).TranslateNumber(number, direction));
                break;
            case (TypeKind.Nullable, not JsonValueKind.Null):
                Write(writer, json, Shapes[type.Element], direction);
                break;
            case (TypeKind.List, JsonValueKind.Array):
                writer.WriteStartArray();
                foreach (var element in json.EnumerateArray())
                    Write(writer, element, Shapes[type.Element], direction);
                writer.WriteEndArray();
                break;
            case (TypeKind.Dictionary, JsonValueKind.Object):
                WriteDictionary(writer, json, type, direction);
                break;
            case (TypeKind.Object, JsonValueKind.Object):
                if (type.DerivedNameOf(json) is { } name && type.FindDerived(name) is { } one && one.Type != type.Name)
                    WriteDerived(writer, json, type.Discriminator, Shapes[one.Type], direction);
                else
                    WriteObject(writer, json, type, direction);
                break;
            default:
                Copy(writer, json);
                break;
        }
    }

    private void WriteDictionary(Utf8JsonWriter writer, JsonElement json, TypeShape type, Translation direction)
    {
        var keyType = Shapes[type.Key];
        var keys = PlanOf(keyType);
        writer.WriteStartObject();
        foreach (var entry in json.EnumerateObject())
        {
            if (direction == Translation.Write && keys.Restrictions.Count > 0)
                CheckRange(JsonElement.Parse($"\"{JsonEncodedText.Encode(entry.Name)}\""), keyType);
            writer.WritePropertyName(keys.TranslateKey(entry.Name, direction));
            Write(writer, entry.Value, Shapes[type.Element], direction);
        }
        writer.WriteEndObject();
    }

    private void WriteObject(Utf8JsonWriter writer, JsonElement json, TypeShape type, Translation direction)
    {
        var plan = PlanOf(type);
        writer.WriteStartObject();
        foreach (var part in json.EnumerateObject())
        {
            var name = part.Name;
            var member = type.Find(name);
            if (member is null && plan.Drops(part, direction))
                continue;
            writer.WritePropertyName(name);
            if (member is null)
                Copy(writer, part.Value);
            else
                Write(writer, part.Value, Shapes[member.Type], direction);
        }
        writer.WriteEndObject();
    }

    /// <summary>A migration of the derived type does not know the discriminator, so that is kept apart.</summary>
    private void WriteDerived(
        Utf8JsonWriter writer, JsonElement json, string discriminator, TypeShape derived, Translation direction)
    {
        var bare = MemberMerge.Parse(Capture(inner => CopyObject(inner, json, discriminator, tag: null)));
        var translated = MemberMerge.Parse(Capture(inner => Write(inner, bare, derived, direction)));
        CopyObject(writer, translated, discriminator, json.GetProperty(discriminator));
    }

    private static void CopyObject(Utf8JsonWriter writer, JsonElement json, string discriminator, JsonElement? tag)
    {
        writer.WriteStartObject();
        if (tag is { } value)
        {
            writer.WritePropertyName(discriminator);
            Copy(writer, value);
        }
        foreach (var part in json.EnumerateObject().Where(part => !part.NameEquals(discriminator)))
        {
            writer.WritePropertyName(part.Name);
            Copy(writer, part.Value);
        }
        writer.WriteEndObject();
    }

    private void CheckRange(JsonElement json, TypeShape type)
    {
        foreach (var (older, shapes) in PlanOf(type).Restrictions)
        {
            if (ShapeFit.FindOutOfRange(json, older, shapes) is { } path)
            {
                throw new NotSupportedException(
                    $"Instances of an older version are running, and could not read this value of {path}. It can be"
                    + " stored when they have stopped.");
            }
        }
    }

    private byte[] Migrate(JsonElement json, TypeShape source, TypeShape target, Translation direction)
    {
        var old = Capture(writer => WriteAs(writer, json, source, direction));
        var type = catalog.TypeOf(source)!;
        if (Serializer.FindMismatch(type, old, Explains, out _) is { } mismatch)
            throw new InvalidDataException(mismatch);
        var value = Serializer.Read(old, type);
        // The types are ordered by their distance from the target, so each step comes closer to it.
        var targets = Shapes.FormersOf(target).Prepend(target).Select(catalog.TypeOf).ToList();
        while (type != targets[0])
        {
            var step = catalog.Migrations.Where(one => one.From == type && targets.Contains(one.To))
                .MinBy(one => targets.IndexOf(one.To))!;
            value = step.Convert(value);
            type = step.To;
        }
        return Serializer.ToJson(value, type);
    }

    /// <exception cref="NotSupportedException">The former type cannot hold the value.</exception>
    private JsonElement Revert(JsonElement json, TypeShape type)
    {
        var migration = catalog.Migrations.First(one => one.Revert is not null && one.To == catalog.TypeOf(type));
        var value = Serializer.Read(JsonMarshal.GetRawUtf8Value(json), migration.To);
        var meant = MemberMerge.Parse(Serializer.ToJson(value, migration.To));
        var old = Serializer.ToJson(migration.Revert!(value), migration.From);
        var again = Serializer.ToJson(migration.Convert(Serializer.Read(old, migration.From)), migration.To);
        if (FindLoss(meant, MemberMerge.Parse(again), migration.To) is not { } path)
            return MemberMerge.Parse(old);
        throw new NotSupportedException(
            $"{type.Text} is still stored as {Shapes[type.WrittenAs].Text}, which would change {type.Text}{path}. When"
            + " all instances have this migration, remove its second function, so that the new type is stored.");
    }

    /// <summary>The path of the first part that differs and is not computed; null: there is none.</summary>
    private string? FindLoss(JsonElement meant, JsonElement read, Type? type)
    {
        if (JsonElement.DeepEquals(meant, read))
            return null;
        if (meant.ValueKind != read.ValueKind || JsonShape.Of(meant, type, catalog.Options!) is not { } shape)
            return "";
        var before = JsonShape.PartsOf(meant).ToDictionary();
        var after = JsonShape.PartsOf(read).ToDictionary();
        foreach (var name in before.Keys.Union(after.Keys))
        {
            if (shape.Members?.Find(name) is { } property && !ObjectContract.IsRead(property))
                continue;
            var hasBoth = before.ContainsKey(name) && after.ContainsKey(name);
            if ((hasBoth ? FindLoss(before[name], after[name], shape.TypeOf(name)) : "") is { } inner)
                return $".{name}{inner}";
        }
        return null;
    }
}
