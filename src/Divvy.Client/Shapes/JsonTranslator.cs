using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Framing;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>Rewrites JSON between the form in which a namespace stores it and the form of this build's types. It copies
/// every part that needs no change. Thread-safe.</summary>
internal sealed class JsonTranslator(TypeCatalog catalog, ShapeBinding binding)
{
    /// <summary>More than a record can have. A caller can send any white space, which must not fill the memory.
    /// </summary>
    private const int MaxMark = 1 << 16;

    private static readonly JsonReaderOptions anyDepth = new() { MaxDepth = 1000 };

    private readonly ConcurrentDictionary<string, TypePlan> plans = [];
    private readonly ConcurrentDictionary<string, Translation> needs = [];
    private readonly ConcurrentDictionary<(string Type, Position, int Mark), List<TypeShape>> sources = [];

    /// <summary>The values come from a caller of an earlier release, which the record does not describe.</summary>
    public bool LacksMarks { get; init; }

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
        var root = new StoredJson(document.RootElement, Marks.Of(json), default);
        return Capture(writer => Write(writer, root, Shapes[type], direction));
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

    private void Write(Utf8JsonWriter writer, StoredJson part, TypeShape type, Translation direction)
    {
        if (!NeedsOf(type.Name).HasFlag(direction))
            Copy(writer, part.Json);
        else if (direction == Translation.Write)
            WriteStored(writer, part, type);
        else if (type.Formers.Count > 0 || PlanOf(type).Mark != 0)
            WriteOwn(writer, part, type, direction);
        else
            WriteAs(writer, part, type, direction);
    }

    private void WriteStored(Utf8JsonWriter writer, StoredJson part, TypeShape type)
    {
        var mark = PlanOf(type).Mark;
        if (type.WrittenAs is not "")
        {
            try
            {
                part = part with { Json = Revert(part, type) };
                type = Shapes[type.WrittenAs];
                mark = PlanOf(type).Mark;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException && PlanOf(type).IsWrittenLater)
            {
                // A later version may have stored this value, and the versions that need the former type have stopped.
                mark = binding.Forms.LaterMarkOf(type.Name);
            }
        }
        if (mark == 0)
            WriteAs(writer, part, type, Translation.Write);
        else
            Marks.Write(writer, Capture(inner => WriteAs(inner, part, type, Translation.Write)), mark);
    }

    private JsonElement Revert(StoredJson part, TypeShape type)
    {
        var run = new MigrationRun(catalog);
        if (part.Json.ValueKind != JsonValueKind.Null)
            return run.Revert(part.Json, type);
        if (binding.Forms.RejectsNull(type.Name, part.Position))
            throw run.CannotRevert(type, "cannot be null");
        var changesNull = run.ConvertsNull(Shapes[type.WrittenAs], type);
        return changesNull ? throw run.CannotRevert(type, "would change a null") : part.Json;
    }

    /// <summary>Reads a value of a type that has or had a migration.</summary>
    private void WriteOwn(Utf8JsonWriter writer, StoredJson part, TypeShape type, Translation direction)
    {
        var sources = SourcesOf(part, type);
        if (sources is [var only] && only == type)
            WriteAs(writer, part, type, direction);
        else if (sources is [var former])
            writer.WriteRawValue(Migrate(part, former, type, direction), skipInputValidation: true);
        else
            writer.WriteRawValue(ReadUnclear(part, sources, type, direction), skipInputValidation: true);
    }

    private List<TypeShape> SourcesOf(StoredJson part, TypeShape type)
    {
        var key = (type.Name, part.Position, Mark: Math.Min(part.Mark, MaxMark));
        var forms = LacksMarks ? StoredForms.None : binding.Forms;
        if (!sources.TryGetValue(key, out var known))
            known = sources[key] = forms.SourcesOf(type, key.Position, key.Mark, Shapes.FormersOf(type));
        // Null stays null, unless only a source type can hold it, or its migration takes it.
        if (part.Json.ValueKind == JsonValueKind.Null && !type.IsNeverNull && !IsStruct(type))
            return ConvertsNull(known, type) ? known : [type];
        if (known.Count == 0)
            throw new InvalidDataException($"It is a former {type.Text}, and this process lacks its migration.");
        return ShapeFit.Narrow(part.Json, known, Shapes);
    }

    private bool ConvertsNull(List<TypeShape> sources, TypeShape type) =>
        sources.Count > 0 && sources.TrueForAll(source => new MigrationRun(catalog).ConvertsNull(source, type));

    private bool IsStruct(TypeShape type) => type.Kind == TypeKind.Opaque && catalog.TypeOf(type)!.IsValueType;

    /// <summary>Reads a value without a mark in each way that fits it.</summary>
    /// <exception cref="InvalidDataException">The results differ.</exception>
    private byte[] ReadUnclear(StoredJson part, List<TypeShape> sources, TypeShape type, Translation direction)
    {
        List<(TypeShape Source, byte[] Json, object? Value)> results = [];
        List<Exception> failures = [];
        foreach (var source in sources.Where(one => one.Kind != TypeKind.Any || results.Count == 0))
        {
            try
            {
                var json = source == type
                    ? Capture(writer => WriteAs(writer, part, type, direction))
                    : Migrate(part, source, type, direction);
                results.Add((source, json, Serializer.Read(json, catalog.TypeOf(type)!)));
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                failures.Add(failure);
            }
        }
        if (results.Count == 0)
            ExceptionDispatchInfo.Throw(failures[0]);
        if (results.TrueForAll(one => Serializer.Comparer.FindDifference(results[0].Value, one.Value) is null))
            return results[0].Json;
        return results.Find(one => binding.Accepts(ChangeTexts.IdOfReading(type, one.Source))).Json
            ?? throw new InvalidDataException(ChangeTexts.Unclear(type, results.ConvertAll(one => one.Source)));
    }

    private void WriteAs(Utf8JsonWriter writer, StoredJson part, TypeShape type, Translation direction)
    {
        var json = part.Json;
        if (direction == Translation.Write && json.ValueKind != JsonValueKind.Null)
            CheckRange(json, type);
        switch (type.Kind, json.ValueKind)
        {
            case (TypeKind.Enum or TypeKind.Flags, JsonValueKind.Number) when type.Form is nameof(UInt64):
                writer.WriteNumberValue((ulong)PlanOf(type).TranslateNumber((long)json.GetUInt64(), direction));
                break;
            case (TypeKind.Enum or TypeKind.Flags, JsonValueKind.Number) when json.TryGetInt64(out var number):
                writer.WriteNumberValue(PlanOf(type).TranslateNumber(number, direction));
                break;
            case (_, not JsonValueKind.Null) when type.IsNullable:
                Write(writer, part, Shapes[type.Element], direction);
                break;
            case (TypeKind.List, JsonValueKind.Array):
                writer.WriteStartArray();
                foreach (var element in json.EnumerateArray())
                    Write(writer, part.Element(element), Shapes[type.Element], direction);
                writer.WriteEndArray();
                break;
            case (TypeKind.Dictionary, JsonValueKind.Object):
                WriteDictionary(writer, part, type, direction);
                break;
            case (TypeKind.Object, JsonValueKind.Object):
                if (type.DerivedNameOf(json) is { } name && type.FindDerived(name) is { } one && one.Type != type.Name)
                    WriteDerived(writer, json, type, one, direction);
                else
                    WriteObject(writer, json, type, direction);
                break;
            default:
                Copy(writer, json);
                break;
        }
    }

    private void WriteDictionary(Utf8JsonWriter writer, StoredJson part, TypeShape type, Translation direction)
    {
        var keyType = Shapes[type.Key];
        var keys = PlanOf(keyType);
        writer.WriteStartObject();
        foreach (var entry in part.Json.EnumerateObject())
        {
            if (direction == Translation.Write && keys.Restrictions.Count > 0)
                CheckRange(JsonElement.Parse($"\"{JsonEncodedText.Encode(entry.Name)}\""), keyType);
            writer.WritePropertyName(keys.TranslateKey(entry.Name, direction));
            Write(writer, part.Element(entry.Value), Shapes[type.Element], direction);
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
            {
                Marks.Copy(writer, part.Value, json);
                continue;
            }
            var stored = StoredJson.Member(json, part.Value, new(type.Name, member.Name));
            Write(writer, stored, Shapes[member.Type], direction);
        }
        foreach (var (name, former, needsMigration) in plan.FormerDefaults)
        {
            if (json.EnumerateObject().Any(part => type.Find(part.Name)?.Name == name)
                || (needsMigration && direction == Translation.Write))
                continue;
            writer.WritePropertyName(name);
            var declared = Shapes[type.Find(name)!.Type];
            var initial = new StoredJson(JsonElement.Parse(former), Mark: 0, new(type.Name, name));
            if (needsMigration)
                Write(writer, initial, declared, direction);
            else
                WriteAs(writer, initial, declared, direction);
        }
        writer.WriteEndObject();
    }

    private void WriteDerived(
        Utf8JsonWriter writer, JsonElement json, TypeShape declared, MemberShape derived, Translation direction)
    {
        var bare = StoredJson.Derived(json, declared, derived);
        var translated = Capture(inner => Write(inner, bare, Shapes[derived.Type], direction));
        var tag = (json.GetProperty(declared.Discriminator), Marks.Of(translated));
        StoredJson.CopyObject(writer, MemberMerge.Parse(translated), declared.Discriminator, tag);
    }

    private void CheckRange(JsonElement json, TypeShape type)
    {
        foreach (var (older, shapes) in PlanOf(type).Restrictions)
        {
            if (ShapeFit.FindOutOfRange(json, older, shapes) is { } path)
                throw new TooWideException(path);
        }
    }

    private byte[] Migrate(StoredJson part, TypeShape source, TypeShape target, Translation direction)
    {
        var old = Capture(writer => WriteAs(writer, part, source, direction));
        var type = catalog.TypeOf(source)!;
        if (Serializer.FindMismatch(type, old, Explains, out _) is { } mismatch)
            throw new InvalidDataException(mismatch);
        return new MigrationRun(catalog).Convert(old, type, target);
    }
}
