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
    public byte[] Convert(byte[] old, Type type, TypeShape target)
    {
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
    public JsonElement Revert(JsonElement json, TypeShape type)
    {
        var migration = catalog.Migrations.First(one => one.Revert is not null && one.To == catalog.TypeOf(type));
        var value = Serializer.Read(JsonMarshal.GetRawUtf8Value(json), migration.To);
        var old = Serializer.ToJson(migration.Revert!(value), migration.From);
        if (old.AsSpan().SequenceEqual("null"u8) && !migration.To.IsValueType && !ConvertsNull(type))
            throw CannotRevert(type, "would be null, and a null is not converted");
        var again = migration.Convert(Serializer.Read(old, migration.From));
        if (Serializer.Comparer.FindDifference(value, again) is not { } member)
            return MemberMerge.Parse(old);
        throw CannotRevert(type, $"would change {(member is "" ? type.Text : member)}");
    }

    /// <summary>Whether a migration from a nullable struct makes an object of a null.</summary>
    public bool ConvertsNull(TypeShape type)
    {
        try
        {
            return catalog.Migrations.Any(one => one.To == catalog.TypeOf(type)
                && Nullable.GetUnderlyingType(one.From) is not null && one.Convert(null) is not null);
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
}
