using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>Describes .NET types as one serializer writes them. Thread-safe.</summary>
internal sealed class TypeCatalog
{
    /// <summary>A generic type with a longer name expands without end.</summary>
    private const int MaxNameLength = 2000;

    private readonly Lock gate = new();
    private readonly string prefix;
    private readonly Dictionary<Type, string> names = [];
    private readonly ConcurrentDictionary<string, Type> types = [];
    private readonly ConcurrentDictionary<string, TypeShape> shapes = [];

    /// <param name="serializer">Only the types of a checked <see cref="JsonCallSerializer"/> can be seen into.</param>
    /// <param name="migrations">The application's migrations.</param>
    /// <param name="prefix">Keeps its names apart from those of another serializer's catalog.</param>
    public TypeCatalog(IShardCallSerializer serializer, IReadOnlyList<Migration> migrations, string prefix = "")
    {
        this.prefix = prefix;
        Serializer = serializer;
        Migrations = migrations;
        Shapes = new(new Dictionary<string, Place>(), shapes);
    }

    public IShardCallSerializer Serializer { get; }

    /// <summary>Null: all types are opaque.</summary>
    public JsonSerializerOptions? Options => (Serializer as JsonCallSerializer)?.CheckedOptions;

    public IReadOnlyList<Migration> Migrations { get; }

    /// <summary>The types that were described so far.</summary>
    public ShapeIndex Shapes { get; }

    /// <summary>Null: the shape is not that of a type of this catalog.</summary>
    public Type? TypeOf(TypeShape shape) => types.GetValueOrDefault(shape.Name);

    /// <summary>Describes a type and all that it refers to, and returns the name of its shape.</summary>
    public string Describe(Type type)
    {
        lock (gate)
        {
            if (names.TryGetValue(type, out var known))
                return known;
            var name = prefix + type;
            while (!types.TryAdd(name, type))
                name += "'";
            names[type] = name;
            var shape = name.Length <= MaxNameLength ? Create(type) : new();
            shape.Name = name;
            // Version 0.4.0 has not recorded that these are never null.
            if (type.IsValueType && shape is { Kind: TypeKind.List or TypeKind.Opaque, IsOption: false, Form: "" }
                && Nullable.GetUnderlyingType(type) is null)
                shape.Rules.Add(TypeShape.RejectsNull);
            if (Options is not null && (shape.Kind != TypeKind.Opaque || shape.WrittenBy is not ""))
                AddMigrations(shape, type);
            return Add(shape);
        }
    }

    /// <summary>Adds a shape that is not that of a .NET type, and returns its name.</summary>
    public string Add(TypeShape shape)
    {
        shapes[shape.Name] = shape;
        return shape.Name;
    }

    private TypeShape Create(Type type)
    {
        try
        {
            return Options is null
                ? new() { Form = "the serializer is unchecked", WrittenBy = OpaqueForms.Of(type, Serializer) }
                : Create(Options.GetTypeInfo(type));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // No value of the type can be written. That matters only if the application has stored some.
            return new() { Form = failure.SafeMessage().TrimEnd('.') };
        }
    }

    private void AddMigrations(TypeShape shape, Type type)
    {
        foreach (var migration in Migrations.Where(one => one.To == type && one.From != type))
        {
            shape.Formers.Add(Describe(migration.From));
            if (migration.Revert is not null)
                shape.WrittenAs = shape.Formers[^1];
        }
    }

    private TypeShape Create(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (Nullable.GetUnderlyingType(type) is { } value)
            return ScalarShapes.IsBuiltIn(contract.Converter) ? Nullably(Describe(value)) : Opaque(contract);
        if (TypeLayout.WrappedIn(contract) is { } optional)
            return new() { Kind = TypeKind.List, Element = Describe(optional) };
        if (TypeLayout.IsClassified(contract))
            return new() { WrittenBy = OpaqueForms.OfClassified(contract) };
        if (contract.Kind == JsonTypeInfoKind.Object)
            return CreateObject(contract);
        if ((contract.ElementType ?? ReadOnlyContracts.ElementTypeOf(contract)) is not { } element)
            return ScalarShapes.Of(contract) ?? Opaque(contract);
        if (contract.PolymorphismOptions is not null)
            return Opaque(contract);
        var shape = new TypeShape { Kind = TypeKind.List, Element = Describe(element), Form = ListFormOf(type) };
        if (!type.IsArray && !TypeLayout.IsFramework(type))
            shape.Rules.Add("is read by a collection class that can check or merge its elements");
        if (contract.Kind != JsonTypeInfoKind.None && !type.IsArray
            && CollectionContract.FindProblem(contract) is not null)
            shape.Rules.Add("cannot be read");
        if (contract.KeyType is { } key)
        {
            shape.Kind = TypeKind.Dictionary;
            shape.Key = Describe(key);
            shape.WrittenBy = ScalarShapes.CombinationsOf(key);
        }
        if (shape.Form is TypeShape.Set)
            shape.Rules.AddRange(ReadingRules.OfKeys(type, element));
        else if (contract.KeyType == typeof(string))
            shape.Rules.AddRange(ReadingRules.OfKeys(type, typeof(string)));
        return shape;
    }

    private static TypeShape Opaque(JsonTypeInfo contract) =>
        new() { WrittenBy = OpaqueForms.Of(contract.Type, contract.Converter, contract.Options) };

    private static TypeShape Nullably(string value) =>
        new() { Name = $"{value}?", Kind = TypeKind.Nullable, Element = value };

    private static string ListFormOf(Type type)
    {
        if (!TypeLayout.IsFramework(type) && type.BaseType is { } parent)
            return ListFormOf(parent);
        if (type.Name.EndsWith("Set`1", StringComparison.Ordinal))
            return TypeShape.Set;
        return type.Name.EndsWith("Stack`1", StringComparison.Ordinal) ? TypeShape.Stack : "";
    }

    private TypeShape CreateObject(JsonTypeInfo contract)
    {
        var members = contract.Properties.Where(property => property is { Get: not null, IsExtensionData: false })
            .Select(property => CreateMember(property, contract));
        var ignored = contract.Properties.Where(one => one is { Get: null, Set: null }).Select(one => one.Name);
        var derived = from one in contract.PolymorphismOptions?.DerivedTypes ?? []
                      where one.TypeDiscriminator is not null
                      select new MemberShape
                      {
                          Name = $"{one.TypeDiscriminator}",
                          Type = Describe(one.DerivedType),
                          WrittenBy = one.TypeDiscriminator is int ? "a number" : "",
                      };
        return new()
        {
            Kind = TypeKind.Object,
            Form = contract.Type.IsAbstract ? TypeShape.Abstract : "",
            Members = { members.OrderBy(member => member.Name, StringComparer.Ordinal) },
            Discriminator = contract.PolymorphismOptions?.TypeDiscriminatorPropertyName ?? "",
            Derived = { derived.OrderBy(one => one.Name, StringComparer.Ordinal) },
            Removed = { KnownMembers.RemovedFrom(contract.Type, TypeLayout.NamingOf(contract)) },
            Ignored = { ignored.Order(StringComparer.Ordinal) },
            IsCaseSensitive = !contract.Options.PropertyNameCaseInsensitive,
            IsNeverNull = contract.Type.IsValueType,
            WrittenBy = contract.Options.MaxDepth > 64 ? $"up to a depth of {contract.Options.MaxDepth}" : "",
            HasExtensionData = contract.Properties.Any(property => property.IsExtensionData),
            Rules = { ReadingRules.Of(contract) },
        };
    }

    private static bool HasTuples(Type type) => type.IsAssignableTo(typeof(ITuple))
        || (type.HasElementType && HasTuples(type.GetElementType()!)) || type.GenericTypeArguments.Any(HasTuples);

    /// <summary>A class has the names of the tuples that it passes to its generic base class.</summary>
    private static TupleElementNamesAttribute? FindTuplesOfBase(Type? type) =>
        type is null ? null : type.GetCustomAttribute<TupleElementNamesAttribute>() ?? FindTuplesOfBase(type.BaseType);

    private MemberShape CreateMember(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var isRead = ObjectContract.IsRead(property);
        var hasCondition = property.ShouldSerialize is not null
            || owner.Options.DefaultIgnoreCondition != JsonIgnoreCondition.Never;
        var isQuoted = (property.NumberHandling ?? owner.NumberHandling)?.HasFlag(JsonNumberHandling.WriteAsString);
        var type = property.CustomConverter is null && isQuoted != true
            ? Describe(property.PropertyType)
            : DescribeConverted(property.PropertyType, property.CustomConverter, owner.Options);
        var tuples = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<TupleElementNamesAttribute>()
            ?? (HasTuples(property.PropertyType) ? FindTuplesOfBase(owner.Type) : null);
        return new()
        {
            Name = property.Name,
            TupleNames = string.Join(',', tuples?.TransformNames ?? []),
            Type = type,
            IsComputed = !isRead,
            IsRequired = property.IsRequired,
            IsOmissible = isRead && hasCondition,
            WrittenBy = isRead ? FormOf(property, owner) : "",
            Rules = { isRead ? ReadingRules.Of(property, owner) : [] },
        };
    }

    /// <summary>Empty: the member is always written, without a converter or with one that Divvy knows.</summary>
    private static string FormOf(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var value = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        var converter = ConverterOf(property, value);
        var isKnown = converter is null || (value.IsEnum && ScalarShapes.WritesNames(converter));
        var form = isKnown ? "" : OpaqueForms.Of(value, converter!, property.Options);
        var mayBeOmitted = ExactMembers.DependsOnInitializer(property, owner);
        return mayBeOmitted ? form + OpaqueForms.OfOmitted(property, owner) : form;
    }

    /// <summary>The serializer hides the converter of a nullable member inside one of its own.</summary>
    private static JsonConverter? ConverterOf(JsonPropertyInfo property, Type value) =>
        value != property.PropertyType && property.CustomConverter is { } wrapper && ScalarShapes.IsBuiltIn(wrapper)
            ? TypeLayout.ConverterOf(property.AttributeProvider, value) ?? wrapper
            : property.CustomConverter;

    private static JsonTypeInfo ContractWith(JsonConverter converter, Type type, JsonSerializerOptions options)
    {
        var own = new JsonSerializerOptions(options);
        own.Converters.Insert(0, converter);
        return own.GetTypeInfo(type);
    }

    /// <summary>Describes a member that has a converter, or else whose numbers are written as text.</summary>
    private string DescribeConverted(Type type, JsonConverter? converter, JsonSerializerOptions options)
    {
        var value = Nullable.GetUnderlyingType(type) ?? type;
        if (converter is null && !ScalarShapes.IsNumber(value))
            return Describe(type);
        var isNamed = value.IsEnum && ScalarShapes.WritesNames(converter!);
        var shape = isNamed ? ScalarShapes.OfEnum(value, TypeKind.Names) : new();
        shape.Name = isNamed ? $"{prefix}{value} by name" : $"{prefix}{value}{TypeShape.Converted}";
        if (isNamed && ScalarShapes.NoteNames(shape, value, ContractWith(converter!, type, options)))
            shape.Name += $" {TypeNames.Of(converter!.GetType())}";
        if (!isNamed && value.IsValueType)
            shape.Rules.Add(TypeShape.RejectsNull);
        Add(shape);
        return value == type ? shape.Name : Add(Nullably(shape.Name));
    }
}
