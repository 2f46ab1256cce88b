using System.Buffers;
using System.Text.Unicode;
using Divvy.Client.Hosting;
using Divvy.Core.Keys;

namespace Divvy.Client.Storage;

/// <summary>An isolated, atomic transaction over the values of one shard. It is valid only until the function that
/// receives it returns.</summary>
public sealed class ShardTransaction
{
    private const int MaxKeyBytes = 1024;

    private readonly ShardContext shard;

    /// <summary>The key that is loaded for it; null: all keys are.</summary>
    private readonly string? onlyKey;

    private readonly ShardValues values;
    private readonly ShardStoreOptions options;
    private readonly long nowMs;

    internal ShardTransaction(
        ShardContext shard, string? onlyKey, ShardValues values, ShardStoreOptions options, long nowMs) =>
        (this.shard, this.onlyKey, this.values, this.options, this.nowMs) = (shard, onlyKey, values, options, nowMs);

    internal Dictionary<StateKey, StoredValue?> Changes { get; } = [];

    internal bool IsOver { get; set; }

    /// <summary>Gets the value, or the type's default if there is none.</summary>
    public T? Get<T>(StateKey key) => ValueReader.Read<T>(key, Find(key), options);

    /// <summary>Whether there is a value.</summary>
    public bool Contains(StateKey key) => Find(key) is not null;

    /// <summary>Sets a value. It expires after <paramref name="expiresIn"/>, or never if that is null.</summary>
    public void Set<T>(StateKey key, T value, TimeSpan? expiresIn = null)
    {
        Check(key = RejectReserved(key).Resolve());
        if (expiresIn <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(nameof(expiresIn), expiresIn, "The expiration must be positive.");
        var output = new ArrayBufferWriter<byte>();
        options.Serializer.Write(output, value);
        CheckSize(key, output.WrittenCount);
        var expires = expiresIn is { } life ? nowMs + (long)Math.Ceiling(life.TotalMilliseconds) : 0;
        (Changes[key] = StoredValue.CopyOf(output.WrittenSpan, expires)).Fits = typeof(T);
    }

    /// <summary>Deletes a value. Returns false if it did not exist.</summary>
    public bool Delete(StateKey key) => Remove(RejectReserved(key));

    /// <summary>Deletes a value, which can be one of <see cref="Bookkeeping"/>.</summary>
    internal bool Remove(StateKey key)
    {
        if (!Contains(key))
            return false;
        Changes[key.Resolve()] = null;
        return true;
    }

    /// <summary>Sets a value that is already serialized.</summary>
    internal void Store(StateKey key, StoredValue value)
    {
        Check(key);
        CheckSize(key, value.Memory.Length);
        ArgumentOutOfRangeException.ThrowIfNegative(value.ExpiresMs);
        Changes[key] = value;
    }

    /// <summary>A name can come from a request, which must not forge an entity's message or delete its timer.</summary>
    private static StateKey RejectReserved(StateKey key) => key.Name is not null && Bookkeeping.Includes(key)
        ? throw new ArgumentException($"The name '{key.Name}' is reserved for entities.", nameof(key))
        : key;

    private void CheckSize(StateKey key, int bytes)
    {
        if (bytes > options.MaxValueBytes)
        {
            throw new ShardStoreException(
                ShardStoreFailure.TooLarge,
                $"The value of '{key}' has {bytes} bytes; Divvy:Store:MaxValueBytes is {options.MaxValueBytes}.");
        }
    }

    internal StoredValue? Find(StateKey key)
    {
        Check(key = key.Resolve());
        var value = Changes.TryGetValue(key, out var own) ? own : values.ReadAhead(key);
        return value?.IsLive(nowMs) == true ? value : null;
    }

    private void Check(StateKey key)
    {
        if (IsOver)
            throw new InvalidOperationException("The transaction has ended with its function, which must not await.");
        CheckText(key.Key);
        CheckText(key.Name);
        if (onlyKey is not null && key.Key != onlyKey)
        {
            throw new ArgumentException(
                $"Values are loaded on demand, so a transaction for '{onlyKey}' cannot use '{key}'. Give values that"
                + " change together one key and several names.",
                nameof(key));
        }

        if (!shard.Range.Contains(KeyHash.Of(key.Key)))
        {
            throw new ArgumentException(
                $"'{key}' is not in shard {shard.Shard}. Give values that change together one key and several names.",
                nameof(key));
        }
    }

    /// <exception cref="ShardStoreException">It is too long.</exception>
    /// <exception cref="ArgumentException">It is not valid text.</exception>
    internal static void CheckText(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        // No character needs more than three bytes.
        if (key.Length <= MaxKeyBytes / 3 && !key.AsSpan().ContainsAnyInRange('\ud800', '\udfff'))
            return;
        var status = Utf8.FromUtf16(key, stackalloc byte[MaxKeyBytes], out _, out _, replaceInvalidSequences: false);
        if (status == OperationStatus.InvalidData)
            throw new ArgumentException("A key or name must not contain an unpaired surrogate.", nameof(key));
        if (status != OperationStatus.Done)
            throw new ShardStoreException(ShardStoreFailure.TooLarge, $"A key or name has over {MaxKeyBytes} bytes.");
    }
}
