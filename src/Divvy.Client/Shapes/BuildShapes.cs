using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>The shapes that this build stores in one namespace, or sends to it. Thread-safe.</summary>
internal sealed class BuildShapes
{
    private readonly Dictionary<string, StoredPlace> declarations = [];

    /// <param name="places">Where it stores which types.</param>
    /// <param name="values">The catalog of states, items and other values of the store.</param>
    /// <param name="calls">The serializer of arguments, results, events and exceptions.</param>
    public BuildShapes(IEnumerable<StoredPlace> places, TypeCatalog values, IShardCallSerializer calls)
    {
        Values = values;
        var isSame = values.Options is { } options && options == (calls as JsonCallSerializer)?.CheckedOptions;
        Calls = isSame ? values : new(calls, values.Migrations, "call:");
        foreach (var place in places)
            declarations.TryAdd(place.Id, place);
        var described = declarations.Values.Select(Describe);
        Set.Places.AddRange(described.OrderBy(place => place.Id, StringComparer.Ordinal));
        var types = Set.Places.GroupBy(place => CatalogOf(place.Kind), place => place.Type)
            .SelectMany(roots => roots.Key.Shapes.Reach(roots));
        Set.Types_.AddRange(types.OrderBy(type => type.Name, StringComparer.Ordinal));
        Set.WritesMarks = Set.Types_.Any(type => type.Formers.Count > 0);
    }

    public ShapeSet Set { get; } = new();

    public TypeCatalog Values { get; }

    public TypeCatalog Calls { get; }

    /// <summary>A place with its .NET types; null: the build lacks it.</summary>
    public StoredPlace? Find(PlaceKind kind, string owner, string name) =>
        declarations.GetValueOrDefault(Place.IdOf(kind, owner, name));

    /// <summary>Whether the build has a place with the same .NET types.</summary>
    public bool Declares(StoredPlace place) =>
        declarations.TryGetValue(place.Id, out var own) && own.Type == place.Type
        && (own.Members ?? []).Select(one => one.Type).SequenceEqual((place.Members ?? []).Select(one => one.Type));

    /// <summary>The JSON that a member has unless it is set. Null: that is not known.</summary>
    public string? FindDefault(TypeShape shape, MemberShape member)
    {
        if (FindMember(shape, member.Name) is not var (catalog, owner, property)
            || TypeLayout.SetsOtherMembers(property.AttributeProvider))
            return null;
        try
        {
            if (InitialValues.Varies(property, owner, ((JsonCallSerializer)catalog.Serializer).Comparer))
                return null;
            var json = JsonSerializer.SerializeToElement(InitialValues.Create(owner), owner);
            return json.TryGetProperty(member.Name, out var value) ? value.GetRawText() : null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return FindDefaultAlone(property, owner);
        }
    }

    /// <inheritdoc cref="DefaultCheck"/>
    public DifferenceKind? CheckDefault(TypeShape type, string member)
    {
        if (FindMember(type, member) is not var (catalog, owner, property))
            return null;
        if (TypeLayout.SetsOtherMembers(property.AttributeProvider) && property.AssociatedParameter is null)
            return DifferenceKind.Forwarding;
        if (InitialValues.Varies(property, owner, ((JsonCallSerializer)catalog.Serializer).Comparer))
            return DifferenceKind.VaryingDefault;
        if (InitialValues.IsShared(property, owner))
            return DifferenceKind.SharedDefault;
        if (InitialValues.IsLost(property, owner))
            return DifferenceKind.LostDefault;
        var isAlwaysWritten = type.Find(member) is { IsOmissible: false };
        if (isAlwaysWritten && InitialValues.IsUnwritable(property, owner))
            return DifferenceKind.UnwritableDefault;
        return property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false, IsNullable: false }
            ? DifferenceKind.MissingDefault
            : null;
    }

    /// <summary>For a type whose constructor rejects default arguments, or that has another member which cannot be
    /// written. Without a default, an older version accepts the member only if it is empty.</summary>
    private static string? FindDefaultAlone(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (property.CustomConverter is not null || (property.NumberHandling ?? owner.NumberHandling) is not null)
            return null;
        object? value;
        if (property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: true } parameter)
            value = parameter.DefaultValue;
        else if (property.AssociatedParameter is not null || !InitialValues.TryGet(property, owner, out value))
            return null;
        try
        {
            return JsonSerializer.Serialize(value, owner.Options.GetTypeInfo(property.PropertyType));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    private (TypeCatalog Catalog, JsonTypeInfo Owner, JsonPropertyInfo Member)? FindMember(TypeShape shape, string name)
    {
        var catalog = Calls.TypeOf(shape) is null ? Values : Calls;
        var owner = catalog.TypeOf(shape) is { } type ? catalog.Options?.GetTypeInfo(type) : null;
        return owner?.Properties.FirstOrDefault(one => one.Name == name) is { } found ? (catalog, owner, found) : null;
    }

    private TypeCatalog CatalogOf(PlaceKind kind) =>
        kind is PlaceKind.State or PlaceKind.Key or PlaceKind.Items or PlaceKind.Value ? Values : Calls;

    private Place Describe(StoredPlace declared)
    {
        var place = new Place
        {
            Kind = declared.Kind,
            Owner = declared.Owner,
            Name = declared.Name,
            IsTransient = declared.IsTransient,
            Format = declared.Format,
            LongKeys = declared.LongKeys,
            EmptiesMember = declared.EmptiesMember,
            TupleNames = declared.TupleNames,
        };
        var catalog = CatalogOf(place.Kind);
        if (declared.Members is not null)
            place.Type = catalog.Add(DescribeMembers(declared, place));
        else if (declared is { Kind: PlaceKind.Key, Type: { } key })
            place.Type = catalog.Add(new(ScalarShapes.Of(key)) { Name = $"key:{key}" });
        else if (declared.Type is { } type)
            place.Type = catalog.Describe(type);
        return place;
    }

    private TypeShape DescribeMembers(StoredPlace declared, Place place)
    {
        var members = declared.Members!.Select(member => new MemberShape
        {
            Name = member.Name,
            Type = member.Type is { } type ? Calls.Describe(type) : Calls.Add(new() { Name = "FinalFailure" }),
            IsRequired = member.IsRequired,
            TupleNames = member.TupleNames,
        });
        return new()
        {
            Name = $"{place.Kind}:{place.Path}",
            Kind = place.Kind == PlaceKind.Exception ? TypeKind.Object : TypeKind.Parameters,
            Members = { members },
            Removed = { declared.Type is { } exception ? KnownMembers.RemovedFrom(exception, naming: null) : [] },
            IsCaseSensitive = true,
        };
    }
}
