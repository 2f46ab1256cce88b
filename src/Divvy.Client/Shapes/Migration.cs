using System.Reflection;
using Divvy.Client.Calls;

namespace Divvy.Client.Shapes;

/// <summary>What the application has given to <c>ShardStoreOptions.AddMigration</c>.</summary>
/// <param name="From">The source type.</param>
/// <param name="To">The type that replaces it.</param>
/// <param name="Read">Deserializes a value of the source type.</param>
/// <param name="Convert">Makes a new value of an old one.</param>
/// <param name="Revert">Makes an old value of a new one; null: values are stored as the new type.</param>
internal sealed record Migration(
    Type From,
    Type To,
    Func<IShardCallSerializer, ReadOnlySpan<byte>, object?> Read,
    Func<object?, object?> Convert,
    Func<object?, object?>? Revert)
{
    /// <summary>Whether the source type is declared as nullable, as <c>int?</c> and <c>string?</c> are.</summary>
    public bool TakesNull { get; private init; }

    /// <exception cref="ArgumentException">Nothing would show whether a value has been converted.</exception>
    public static Migration Of<TOld, TNew>(Func<TOld, TNew> convert, Func<TNew, TOld>? revert) => new(
        SourceOf(typeof(TOld), typeof(TNew)),
        typeof(TNew),
        static (serializer, bytes) => serializer.Read<TOld>(bytes),
        old => convert((TOld)old!),
        revert is null ? null : value => revert((TNew)value!))
    {
        TakesNull = Nullable.GetUnderlyingType(typeof(TOld)) is not null || HasNullableParameter(convert.Method),
    };

    private static Type SourceOf(Type from, Type to) => (Nullable.GetUnderlyingType(from) ?? from) != to
        ? from
        : throw new ArgumentException(
            $"A migration cannot convert {to.Name} to itself. Give the member another name, and migrate the type that"
                + " has it.");

    /// <summary>A type argument loses its annotation, but the parameter of a lambda has the same one. That of a named
    /// method need not, and a type parameter counts as nullable whatever its argument is.</summary>
    private static bool HasNullableParameter(MethodInfo function) =>
        function is { Name: ['<', ..] name, DeclaringType: { } owner }
        && name.Contains(">b__", StringComparison.Ordinal) && function.GetParameters() is [var parameter]
        && !owner.GenericTypeArguments.Concat(function.GetGenericArguments()).Contains(parameter.ParameterType)
        && new NullabilityInfoContext().Create(parameter).WriteState == NullabilityState.Nullable;
}
