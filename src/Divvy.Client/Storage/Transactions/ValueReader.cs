using System.Diagnostics.CodeAnalysis;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Shapes;

namespace Divvy.Client.Storage;

/// <summary>Reads a stored value as the type that the application asks for, through a migration if need be.</summary>
internal static class ValueReader
{
    /// <exception cref="ShardStoreException">The value does not fit the type.</exception>
    public static T? Read<T>(StateKey key, StoredValue? stored, ShardStoreOptions options) =>
        Read<T>(key, stored, options, out _);

    /// <summary>Also returns the value's JSON in the form of this build if it has members that the type lacks, and that
    /// a write must keep. Otherwise that is empty.</summary>
    /// <exception cref="ShardStoreException">The value does not fit the type.</exception>
    public static T? Read<T>(
        StateKey key, StoredValue? stored, ShardStoreOptions options, out ReadOnlySpan<byte> withUnknown)
    {
        withUnknown = default;
        if (stored is null)
            return default;
        if (TryRead<T>(stored, options.Codec, out var value, out withUnknown, out var cause))
        {
            if (!withUnknown.IsEmpty)
                ((JsonCallSerializer)options.Serializer).NoteRead<T>(value!, withUnknown, options.Codec.Scope);
            return value;
        }
        // Only an attempt shows whether another serializer can read a value.
        foreach (var migration in options.Migrations.Where(one => one.To == typeof(T) && !options.Codec.IsChecked))
        {
            if (TryReadSource(stored, options.Codec, migration, out var old))
                return (T?)migration.Convert(old);
        }
        var name = TypeNames.Of(typeof(T));
        throw new ShardStoreException(
            ShardStoreFailure.Unreadable,
            $"The stored value of '{key}' cannot be read as {name}. {cause.SafeMessage()} If the type has changed,"
            + $" convert the value with ShardStoreOptions.AddMigration<TOld, {name}>, or migrate the type inside it"
            + " that has changed. If a member was removed, list it in [RemovedMembers].",
            cause);
    }

    public static bool TryRead<T>(
        StoredValue stored,
        ShapeCodec codec,
        out T? value,
        out ReadOnlySpan<byte> withUnknown,
        [NotNullWhen(false)] out Exception? cause)
    {
        value = default;
        withUnknown = default;
        cause = null;
        try
        {
            var bytes = stored.Memory.Span;
            var fits = stored.Fits == typeof(T);
            var own = fits ? bytes : codec.Translate(bytes, typeof(T), Translation.Read);
            value = codec.Plain.Read<T>(own);
            if (fits)
                return true;
            if (codec.FindMismatch(typeof(T), own, out var hasUnknownMembers) is { } mismatch)
                cause = new InvalidDataException(mismatch);
            else if (hasUnknownMembers)
                withUnknown = own;
            else if (own == bytes)
                stored.Fits = typeof(T);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            cause = failure;
        }
        return cause is null;
    }

    private static bool TryReadSource(StoredValue stored, ShapeCodec codec, Migration migration, out object? old)
    {
        try
        {
            var own = codec.Translate(stored.Memory.Span, migration.From, Translation.Read);
            old = migration.Read(codec.Plain, own);
            return codec.FindMismatch(migration.From, own, out _) is null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            old = null;
            return false;
        }
    }
}
