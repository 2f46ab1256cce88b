using System.Buffers;
using System.Collections.Concurrent;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Framing;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>A serializer for the form in which a namespace stores its values: with the recorded numbers of enums, and
/// through migrations. A type that has not changed is passed to the application's serializer as it is. Thread-safe.
/// </summary>
internal sealed class ShapeCodec : IShardCallSerializer
{
    private readonly TypeCatalog catalog;
    private readonly JsonTranslator translator;
    private readonly Func<Type, string, bool> explains;
    private readonly ConcurrentDictionary<Type, (string Name, Translation Needs)> roots = [];

    public ShapeCodec(TypeCatalog catalog, ShapeBinding binding)
    {
        this.catalog = catalog;
        translator = new(catalog, binding);
        explains = translator.Explains;
        Binding = binding;
    }

    public ShapeBinding Binding { get; }

    /// <summary>The application's serializer, which translates nothing.</summary>
    public IShardCallSerializer Plain => catalog.Serializer;

    /// <summary>It writes stored values, so one that could be taken for a former form is rejected.</summary>
    public bool ChecksUnmarked { get; init; }

    /// <inheritdoc cref="ShapeBinding.HasHistory"/>
    public bool HasHistory => Binding.HasHistory;

    /// <summary>False: Divvy cannot see into the values, so it translates none.</summary>
    public bool IsChecked => catalog.Options is not null;

    /// <summary>The same object for all codecs that store values in the same form: those of one namespace and
    /// serializer.</summary>
    public object Scope => catalog;

    private JsonTranslator Unmarked => field ??= new(catalog, Binding) { LacksMarks = true };

    /// <summary>Whether a translation can change a value of a type.</summary>
    public bool Needs(Type type, Translation direction) =>
        (HasHistory || catalog.Migrations.Count > 0) && RootOf(type).Needs.HasFlag(direction);

    /// <summary>Returns the same span if nothing has changed.</summary>
    /// <param name="json">The value.</param>
    /// <param name="type">Its type.</param>
    /// <param name="direction">Whether it is read or written.</param>
    /// <param name="lacksMarks">A caller of an earlier release has written it.</param>
    public ReadOnlySpan<byte> Translate(
        ReadOnlySpan<byte> json, Type type, Translation direction, bool lacksMarks = false)
    {
        if (!Needs(type, direction))
            return json;
        var translated = (lacksMarks ? Unmarked : translator).Translate(json, RootOf(type).Name, direction);
        if (direction == Translation.Write && ChecksUnmarked && Needs(type, Translation.Check))
            CheckUnmarked(translated, type);
        return json.SequenceEqual(translated) ? json : translated;
    }

    public void Write<T>(IBufferWriter<byte> output, T value)
    {
        var type = typeof(T) == typeof(object) && value is not null ? value.GetType() : typeof(T);
        if (!Needs(type, Translation.Write))
        {
            Plain.Write(output, value);
            return;
        }
        using var own = Scratch.Rent();
        Plain.Write(own, value);
        output.Write(Translate(own.Written, type, Translation.Write));
    }

    public T Read<T>(ReadOnlySpan<byte> input) => Plain.Read<T>(Translate(input, typeof(T), Translation.Read));

    /// <summary>Checks JSON that was translated for members that neither the type nor the record explains.</summary>
    public string? FindMismatch(Type type, ReadOnlySpan<byte> json, out bool hasUnknownMembers)
    {
        hasUnknownMembers = false;
        return (Plain as JsonCallSerializer)?.FindMismatch(type, json, explains, out hasUnknownMembers);
    }

    private void CheckUnmarked(byte[] json, Type type)
    {
        try
        {
            translator.Translate(json, RootOf(type).Name, Translation.Read);
        }
        catch (InvalidDataException unclear)
        {
            var name = TypeNames.Of(type);
            throw new NotSupportedException(
                $"This {name} could be taken for a value that needs its migration, because its type is not recorded."
                    + $" Add [assembly: StoredValue(typeof({name}))].",
                unclear);
        }
    }

    private (string Name, Translation Needs) RootOf(Type type)
    {
        if (roots.TryGetValue(type, out var root))
            return root;
        var name = catalog.Describe(type);
        return roots[type] = (name, translator.NeedsOf(name));
    }
}
