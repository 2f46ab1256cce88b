using System.Runtime.InteropServices;
using System.Text.Json;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>Runs the application's migrations on JSON that is in the form of this build.</summary>
internal sealed class MigrationRun(TypeCatalog catalog)
{
    private ShapeIndex Shapes => catalog.Shapes;

    private JsonCallSerializer Serializer => (JsonCallSerializer)catalog.Serializer;

    /// <summary>Converts a value of a former type, through as many migrations as it needs.</summary>
    public byte[] Convert(byte[] old, Type type, TypeShape target) =>
        Serializer.ToJson(ConvertObject(Serializer.Read(old, type), type, target), catalog.TypeOf(target)!);

    /// <exception cref="NotSupportedException">The former type cannot hold the value.</exception>
    public JsonElement Revert(JsonElement json, TypeShape type)
    {
        var migration = catalog.Migrations.First(one => one.Revert is not null && one.To == catalog.TypeOf(type));
        var value = Serializer.Read(JsonMarshal.GetRawUtf8Value(json), migration.To);
        var old = Serializer.ToJson(migration.Revert!(value), migration.From);
        var isNull = old.AsSpan().SequenceEqual("null"u8);
        if (isNull && !migration.To.IsValueType && !ConvertsNull(Shapes[type.WrittenAs], type))
            throw CannotRevert(type, "would be null, and a null is not converted");
        var again = migration.Convert(Serializer.Read(old, migration.From));
        if (Serializer.Comparer.FindDifference(value, again) is not { } member)
            return MemberMerge.Parse(old);
        throw CannotRevert(type, $"would change {(member is "" ? type.Text : member)}");
    }

    /// <summary>Whether the migrations from a former type make an object of a null.</summary>
    public bool ConvertsNull(TypeShape source, TypeShape target)
    {
        try
        {
            return ConvertObject(null, catalog.TypeOf(source)!, target) is not null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // It expects a value.
            return false;
        }
    }

    public NotSupportedException CannotRevert(TypeShape type, string cause) => new(
        $"{type.Text} is still stored as {Shapes[type.WrittenAs].Text}, which {cause}. When all instances have this"
        + " migration, remove its second function, so that the new type is stored.");

    private object? ConvertObject(object? value, Type type, TypeShape target)
    {
        // The types are ordered by their distance from the target, so each step comes closer to it.
        var targets = Shapes.FormersOf(target).Prepend(target).Select(catalog.TypeOf).ToList();
        while (type != targets[0])
        {
            var step = catalog.Migrations.Where(one => one.From == type && targets.Contains(one.To))
                .MinBy(one => targets.IndexOf(one.To))!;
            if (value is not null || step.TakesNull || targets[0]!.IsValueType)
                value = step.Convert(value);
            type = step.To;
        }
        return value;
    }
}
