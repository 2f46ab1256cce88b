using Divvy.Client.Calls;

namespace Divvy.Client.Storage;

/// <summary>A function that the application has given to <see cref="ShardStoreOptions.AddMigration"/>.</summary>
internal sealed class ValueMigration<TOld, TNew>(Func<TOld, TNew> convert) : IValueMigration<TNew>
{
    public bool TryMigrate(StoredValue stored, IShardCallSerializer serializer, out TNew? value)
    {
        var fits = ValueReader.TryRead<TOld>(stored, serializer, out var old, out _, out _);
        value = fits ? convert(old!) : default;
        return fits;
    }
}
