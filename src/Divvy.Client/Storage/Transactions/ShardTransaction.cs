using System.Buffers;
using System.Text.Unicode;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Hosting;
using Divvy.Client.Shapes;
using Divvy.Core.Keys;
using Divvy.StorageFormats;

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

    /// <summary>The values that were read with members that their type does not know; null: there are none.</summary>
    private HashSet<StateKey>? readWithUnknownMembers;

    internal ShardTransaction(
        ShardContext shard, string? onlyKey, ShardValues values, ShardStoreOptions options, long nowMs) =>
        (this.shard, this.onlyKey, this.values, this.options, this.nowMs) = (shard, onlyKey, values, options, nowMs);

    internal ChangeSet Changes { get; } = [];

    /// <summary>The keys whose values the transaction has seen; null: none.</summary>
    internal List<string>? ReadKeys { get; private set; }

    internal bool IsOver { get; set; }

    /// <summary>It can write while the namespace is paused.</summary>
    internal bool IsOfOperator { get; set; }

    /// <summary>Gets the value, or the type's default if there is none.</summary>
    public T? Get<T>(StateKey key)
    {
        var value = ValueReader.Read<T>(key, Find(key), options, out var withUnknown);
        if (!withUnknown.IsEmpty)
            (readWithUnknownMembers ??= []).Add(key.Resolve());
        return value;
    }

    /// <summary>Whether there is a value.</summary>
    public bool Contains(StateKey key) => Find(key) is not null;

    /// <summary>Sets a value. It expires after <paramref name="expiresIn"/>, or never if that is null. Stored
    /// members that <typeparamref name="T"/> does not know are kept, unless the value is deleted first.</summary>
    public void Set<T>(StateKey key, T value, TimeSpan? expiresIn = null)
    {
        Check(key = RejectReserved(key).Resolve());
        if (expiresIn <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(nameof(expiresIn), expiresIn, "The expiration must be positive.");
        var merged = MergeUnknownMembers(key, value);
        var own = merged is null ? Serialize(value) : merged;
        var type = typeof(T) == typeof(object) && value is not null ? value.GetType() : typeof(T);
        var bytes = options.Codec.Translate(own, type, Translation.Write);
        CheckSize(key, bytes.Length, options);
        var expires = expiresIn is { } life ? nowMs + (long)Math.Ceiling(life.TotalMilliseconds) : 0;
        var stored = EntryCodec.DecodeCopy(bytes, expires);
        stored.Fits = merged is null && bytes == own ? typeof(T) : null;
        Changes.Add(new(key, stored));
    }

    /// <summary>Deletes a value. Returns false if it did not exist.</summary>
    public bool Delete(StateKey key) => Remove(RejectReserved(key));

    /// <summary>Deletes a value, which can be one of <see cref="Bookkeeping"/>.</summary>
    internal bool Remove(StateKey key)
    {
        if (!Contains(key))
            return false;
        Changes.Add(new(key.Resolve(), null));
        return true;
    }

    /// <summary>Sets a value that is already serialized.</summary>
    internal void Store(StateKey key, StoredValue value) => Apply(new(key, value));

    /// <summary>Sets or deletes a value.</summary>
    internal void Apply(in Change change)
    {
        var (key, value) = change;
        if (value is null)
        {
            Remove(key);
            return;
        }

        Check(key);
        CheckSize(key, value.Memory.Length, options);
        ArgumentOutOfRangeException.ThrowIfNegative(value.TimeMs);
        Changes.Add(change);
    }

    private ReadOnlySpan<byte> Serialize<T>(T value)
    {
        var output = new ArrayBufferWriter<byte>();
        options.Serializer.Write(output, value);
        return output.WrittenSpan;
    }

    /// <summary>Serializes a value together with the members that its type does not know. Returns null in the usual
    /// case that there are none to keep.</summary>
    private byte[]? MergeUnknownMembers<T>(StateKey key, T value)
    {
        if (options.Serializer is not JsonCallSerializer serializer || value is null || !serializer.KeepsMembersOf<T>())
            return null;
        if (!Changes.TryGetValue(key, out var former))
            former = values.ReadAhead(key);
        else if (former is null)
            return null;
        ReadOnlySpan<byte> withUnknown = default;
        var replacesUnknownMembers = former is not null && former.Fits != typeof(T) && former.IsLive(nowMs)
            && ValueReader.TryRead<T>(former, options.Codec, out _, out withUnknown, out _) && !withUnknown.IsEmpty;
        // The value can also contain objects that were read from another key.
        if (!replacesUnknownMembers && readWithUnknownMembers is null && !ObjectOrigins.WasRead(value))
            return null;
        var merge = new MemberMerge(withUnknown);
        var isUpdate = readWithUnknownMembers?.Contains(key) == true;
        return KeptMembers.Apply(merge, serializer.Describe(value), isUpdate, options.Codec);
    }

    /// <summary>A name can come from a request, which must not forge an entity's message or delete its timer.</summary>
    private static StateKey RejectReserved(StateKey key) => key.Name is not null && Bookkeeping.Includes(key.Name)
        ? throw new ArgumentException($"The name '{key.Name}' is reserved for entities.", nameof(key))
        : key;

    /// <exception cref="ShardStoreException">The value is too large.</exception>
    internal static void CheckSize(StateKey key, int bytes, ShardStoreOptions options)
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
        if (ReadKeys is null || ReadKeys[^1] != key.Key)
            (ReadKeys ??= new(capacity: 1)).Add(key.Key);
        var value = Changes.TryGetValue(key, out var own) ? own : values.ReadAhead(key);
        return value?.IsLive(nowMs) == true ? value : null;
    }

    /// <inheritdoc cref="ShardValues.IsChanging"/>
    internal bool IsChanging(StateKey key) => values.IsChanging(key);

    /// <inheritdoc cref="ShardValues.ListAhead"/>
    internal List<StateKey> ListAhead(StateKey prefix, string? first = null, int count = int.MaxValue) =>
        values.ListAhead(prefix, nowMs, first, count);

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
