using System.Reflection;
using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Entities;

/// <summary>Lists the collections that the code of an entity class and of its base classes opens.</summary>
internal static class ItemPlaces
{
    public static IEnumerable<StoredPlace> Of(HostedType hosted)
    {
        var places = from owner in EntityType.BasesOf(hosted.Class).TakeWhile(type => !EntityType.IsOfLibrary(type))
                     from items in owner.Assembly.GetCustomAttributes<StoredItemsAttribute>()
                     let types = items.FindTypes(owner)
                     where types is not null
                     select new StoredPlace(PlaceKind.Items, hosted.Type.Name, items.Name)
                     {
                         Type = types[^1],
                         TupleNames = items.TupleNames,
                         Format = types.Length == 1 ? "list" : $"dictionary with {TextOf(types[0])} keys",
                         EmptiesMember = items.HasFormer,
                         LongKeys = types.Length == 1 ? 0 : LongPartsOf(types[0]),
                     };
        return places.OrderByDescending(place => place.EmptiesMember)
            .DistinctBy(place => place with { TupleNames = "", EmptiesMember = false })
            .GroupBy(place => place.Name).SelectMany(Distinguish);
    }

    /// <summary>Names that are computed can have the same pattern, although their collections differ.</summary>
    private static IEnumerable<StoredPlace> Distinguish(IEnumerable<StoredPlace> same) => same.Count() == 1
        ? same
        : same.Select(place => place with { Name = $"{place.Name}({ValuePlaces.SimpleNameOf(place.Type!)})" });

    private static uint LongPartsOf(Type key) => PartsOf(key).Index()
        .Aggregate(0u, (bits, part) => part.Item == typeof(long) ? bits | (1u << part.Index) : bits);

    private static IEnumerable<Type> PartsOf(Type key) =>
        key.IsGenericType ? key.GenericTypeArguments.SelectMany(PartsOf) : [key];

    /// <summary>It is equal for the types of keys that are stored alike.</summary>
    private static string TextOf(Type key) => key.GenericTypeArguments switch
    {
        [] when key == typeof(int) || key == typeof(long) => "integer",
        [] => key.Name,
        [var only] => TextOf(only),
        var parts => $"({string.Join(", ", parts.Select(TextOf))})",
    };
}
