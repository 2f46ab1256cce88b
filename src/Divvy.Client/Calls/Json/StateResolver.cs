using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Changes the contracts of System.Text.Json so that a value either round-trips or cannot be written.
/// </summary>
/// <remarks>
/// The state of an object is its instance fields. Each one is written, excluded with <c>[JsonIgnore]</c>, or the reason
/// why the write fails. Everything that plain System.Text.Json writes keeps its name and form, so instances with and
/// without these contracts read each other's values. A type that is rejected can still be read.
/// </remarks>
/// <param name="plain">The options without these contracts.</param>
internal sealed class StateResolver(JsonSerializerOptions plain) : IJsonTypeInfoResolver
{
    private const int MaxPlainDepth = 4;

    /// <summary>The web defaults, and NaN and the infinities as strings.</summary>
    public static JsonSerializerOptions Default { get; } = Extend(new(JsonSerializerDefaults.Web)
    {
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
    });

    /// <summary>Options that customize contracts or preserve references are used as they are.</summary>
    public static JsonSerializerOptions Extend(JsonSerializerOptions options)
    {
        var isCustom = options.TypeInfoResolverChain.Any(
            resolver => resolver is not (JsonSerializerContext or DefaultJsonTypeInfoResolver { Modifiers.Count: 0 }));
        if (!isCustom && options.ReferenceHandler == ReferenceHandler.IgnoreCycles)
            return ExtendForExport(options);
        if (isCustom || options.ReferenceHandler is not null)
            return WithFallback(options);
#pragma warning disable SYSLIB0020 // It would leave out a null, which is then read as the member's initializer.
        var plain = WithFallback(new(options) { IgnoreNullValues = false });
#pragma warning restore SYSLIB0020
        var extended = new JsonSerializerOptions(plain)
        {
            TypeInfoResolver = new StateResolver(plain),
            // It changes keys when they are written, and not back when they are read.
            DictionaryKeyPolicy = null,
        };
        extended.MakeReadOnly();
        return extended;
    }

    /// <summary>Options for JSON that Divvy does not check. They write all data of an object, and accept any
    /// collection and any member that is declared as <see cref="object"/>.</summary>
    public static JsonSerializerOptions ExtendForExport(JsonSerializerOptions options)
    {
        var plain = WithFallback(options);
        var extended = new JsonSerializerOptions(plain)
        {
            TypeInfoResolver = plain.TypeInfoResolver!.WithAddedModifier(info =>
            {
                if (info.Kind == JsonTypeInfoKind.Object && TypeLayout.WrappedIn(info) is null)
                    new ObjectContract(info, plain) { IsForExport = true }.Apply();
                else if (info.Kind == JsonTypeInfoKind.Enumerable && !TypeLayout.IsFramework(info.Type))
                    info.OnSerializing += CollectionContract.RejectScalar;
            }),
        };
        extended.MakeReadOnly();
        return extended;
    }

    /// <summary>A read-only copy that also knows the types that its own resolver lacks, as far as possible.</summary>
    public static JsonSerializerOptions WithFallback(JsonSerializerOptions options)
    {
        var copy = new JsonSerializerOptions(options)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine([.. options.TypeInfoResolverChain, Fallback()]),
        };
        copy.MakeReadOnly();
        return copy;
    }

    /// <summary>The contract to write a type with. System.Text.Json runs generated serialization code only for
    /// contracts that nobody has touched, so the plain one is used wherever it writes the same.</summary>
    public JsonTypeInfo FindWriter(JsonTypeInfo info) =>
        WritesAsPlain(info, depth: 0) ? plain.GetTypeInfo(info.Type) : info;

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        if (type == typeof(object) && !options.Converters.Any(converter => converter.CanConvert(type)))
            return JsonMetadataServices.CreateValueInfo<object>(options, new UntypedConverter());
        if (NodeConverter.Find(type, options) is { } node)
            return node;
        var info = plain.TypeInfoResolver!.GetTypeInfo(type, options) ?? throw new NotSupportedException(
            $"There is no JSON contract for {TypeNames.Of(type)}, and reflection is disabled, as it is in a"
            + $" trimmed application. Add [JsonSerializable(typeof({TypeNames.Of(type)}))] to a"
            + " JsonSerializerContext, and set Serializer to new JsonCallSerializer(YourContext.Default.Options).");
        if (TypeLayout.WrappedIn(info) is not null)
            return info;
        if (info.Kind == JsonTypeInfoKind.Enumerable && ReadOnlyContracts.Find(type, options) is { } readOnly)
            return readOnly;
        if (info.Kind == JsonTypeInfoKind.Object)
            new ObjectContract(info, plain).Apply();
        else if (info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && !type.IsArray)
            CollectionContract.Apply(info);
        return info;
    }

    private bool WritesAsPlain(JsonTypeInfo info, int depth) =>
        TypeLayout.IsScalar(info.Type)
        || (depth < MaxPlainDepth && TypeLayout.WrappedIn(info) is null
            && info is { Kind: JsonTypeInfoKind.Object, OnSerializing: null, PolymorphismOptions: null }
            && plain.GetTypeInfo(info.Type).Properties is var originals && originals.Count == info.Properties.Count
            && originals.Zip(info.Properties).All(pair =>
                pair is ({ Get: not null } original, { CustomConverter: null, ShouldSerialize: null } extended)
                && (original.Name, original.PropertyType) == (extended.Name, extended.PropertyType)
                && WritesAsPlain(info.Options.GetTypeInfo(extended.PropertyType), depth + 1)));

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The trimmer removes the guarded branch.")]
    private static IJsonTypeInfoResolver Fallback() =>
        JsonSerializer.IsReflectionEnabledByDefault ? new DefaultJsonTypeInfoResolver() : ScalarJson.Default;
}
