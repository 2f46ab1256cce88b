using System.Diagnostics.CodeAnalysis;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;

namespace Divvy.Client.Storage;

/// <summary>Reads a stored value as the type that the application asks for, through a migration if need be.</summary>
internal static class ValueReader
{
    /// <exception cref="ShardStoreException">The value does not fit the type.</exception>
    public static T? Read<T>(StateKey key, StoredValue? stored, ShardStoreOptions options) =>
        Read<T>(key, stored, options, out _);

    /// <summary>Also reports whether the value has members that the type lacks, and that a write must keep.</summary>
    /// <exception cref="ShardStoreException">The value does not fit the type.</exception>
    public static T? Read<T>(StateKey key, StoredValue? stored, ShardStoreOptions options, out bool hasUnknownMembers)
    {
        hasUnknownMembers = false;
        if (stored is null)
            return default;
        if (TryRead<T>(stored, options.Serializer, out var value, out hasUnknownMembers, out var cause))
        {
            if (hasUnknownMembers)
                ((JsonCallSerializer)options.Serializer).NoteRead<T>(value!, stored.Memory.Span);
            return value;
        }

        foreach (var migration in options.Migrations.OfType<IValueMigration<T>>())
        {
            if (migration.TryMigrate(stored, options.Serializer, out value))
                return value;
        }

        var name = TypeNames.Of(typeof(T));
        throw new ShardStoreException(
            ShardStoreFailure.Unreadable,
            $"The stored value of '{key}' cannot be read as {name}. {cause.Message} If the type has changed, convert"
            + $" the value with ShardStoreOptions.AddMigration<TOld, {name}>. If a member was removed, list it in"
            + " [RemovedMembers].",
            cause);
    }

    public static bool TryRead<T>(
        StoredValue stored,
        IShardCallSerializer serializer,
        out T? value,
        out bool hasUnknownMembers,
        [NotNullWhen(false)] out Exception? cause)
    {
        value = default;
        hasUnknownMembers = false;
        cause = null;
        try
        {
            value = serializer.Read<T>(stored.Memory.Span);
            if (stored.Fits == typeof(T))
                return true;
            if (serializer is JsonCallSerializer json
                && json.FindMismatch<T>(stored.Memory.Span, out hasUnknownMembers) is { } mismatch)
                cause = new InvalidDataException(mismatch);
            else if (!hasUnknownMembers)
                stored.Fits = typeof(T);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            cause = failure;
        }

        return cause is null;
    }
}
