using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Contracts for <see cref="ReadOnlyCollection{T}"/>, which System.Text.Json writes but cannot read.</summary>
internal abstract class ReadOnlyContracts
{
    /// <summary>Null for any other type.</summary>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Of<>))]
    public static JsonTypeInfo? Find(Type type, JsonSerializerOptions options)
    {
        if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(ReadOnlyCollection<>))
            return null;
        var contracts = Activator.CreateInstance(typeof(Of<>).MakeGenericType(type.GetGenericArguments()));
        return ((ReadOnlyContracts)contracts!).Create(options);
    }

    /// <summary>The type of the elements if the contract is one of these, and otherwise null.</summary>
    public static Type? ElementTypeOf(JsonTypeInfo info) =>
        info.Converter.GetType().DeclaringType == typeof(Of<>) ? info.Type.GetGenericArguments()[0] : null;

    protected abstract JsonTypeInfo Create(JsonSerializerOptions options);

    private sealed class Of<T> : ReadOnlyContracts
    {
        protected override JsonTypeInfo Create(JsonSerializerOptions options) =>
            JsonMetadataServices.CreateValueInfo<ReadOnlyCollection<T>>(options, new ListConverter());

        private sealed class ListConverter : JsonConverter<ReadOnlyCollection<T>>
        {
            public override ReadOnlyCollection<T> Read(
                ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
                JsonSerializer.Deserialize(ref reader, ListOf(options))!.AsReadOnly();

            public override void Write(
                Utf8JsonWriter writer, ReadOnlyCollection<T> value, JsonSerializerOptions options) =>
                JsonSerializer.Serialize(writer, [.. value], ListOf(options));

            private static JsonTypeInfo<List<T>> ListOf(JsonSerializerOptions options) =>
                options.GetTypeInfo<List<T>>();
        }
    }
}
