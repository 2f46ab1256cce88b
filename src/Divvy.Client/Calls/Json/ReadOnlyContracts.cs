using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Contracts for the read-only collections that System.Text.Json writes but cannot read.</summary>
internal abstract class ReadOnlyContracts
{
    /// <summary>Null for any other type.</summary>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Of<>))]
    public static JsonTypeInfo? Find(Type type, JsonSerializerOptions options)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (definition != typeof(IReadOnlySet<>) && definition != typeof(ReadOnlyCollection<>))
            return null;
        var contracts = Activator.CreateInstance(typeof(Of<>).MakeGenericType(type.GetGenericArguments()));
        return ((ReadOnlyContracts)contracts!).Create(type, options);
    }

    /// <summary>The type of the elements if the contract is one of these, and otherwise null.</summary>
    public static Type? ElementTypeOf(JsonTypeInfo info) =>
        info.Converter.GetType().DeclaringType == typeof(Of<>) ? info.Type.GetGenericArguments()[0] : null;

    protected abstract JsonTypeInfo Create(Type type, JsonSerializerOptions options);

    private sealed class Of<T> : ReadOnlyContracts
    {
        protected override JsonTypeInfo Create(Type type, JsonSerializerOptions options) => type.IsInterface
            ? Create<IReadOnlySet<T>>(items => items.ToHashSet(), options)
            : Create<ReadOnlyCollection<T>>(items => items.AsReadOnly(), options);

        private static JsonTypeInfo Create<TCollection>(
            Func<List<T>, TCollection> create, JsonSerializerOptions options)
            where TCollection : IEnumerable<T> =>
            JsonMetadataServices.CreateValueInfo<TCollection>(options, new ListConverter<TCollection>(create));

        private sealed class ListConverter<TCollection>(Func<List<T>, TCollection> create)
            : JsonConverter<TCollection>
            where TCollection : IEnumerable<T>
        {
            public override TCollection Read(
                ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
                create(JsonSerializer.Deserialize(ref reader, ListOf(options))!);

            public override void Write(Utf8JsonWriter writer, TCollection value, JsonSerializerOptions options)
            {
                CollectionComparers.Check(value);
                JsonSerializer.Serialize(writer, [.. value], ListOf(options));
            }

            private static JsonTypeInfo<List<T>> ListOf(JsonSerializerOptions options) =>
                (JsonTypeInfo<List<T>>)options.GetTypeInfo(typeof(List<T>));
        }
    }
}
