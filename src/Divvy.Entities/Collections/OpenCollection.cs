using System.Runtime.CompilerServices;
using Divvy.Client.Framing;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>One collection while a turn uses it: its tree, and the items that the method has got as objects (E19 in
/// docs/design/entities.md). Not thread-safe.</summary>
/// <remarks>A change to such an object is stored like one to the state. The object also keeps the members that its type
/// does not know (E21).</remarks>
internal sealed class OpenCollection
{
    /// <summary>The most that a turn keeps of the items that it has read, as they are serialized.</summary>
    private const int MaxTrackedBytes = 16 << 20;

    private readonly EntityTurn turn;
    private readonly StateKey rootKey;
    private readonly StoredValue? stored;
    private readonly IPageReader pages;
    private readonly Dictionary<ByteString, TrackedItem> tracked = [];
    private long trackedBytes;
    private bool isCleared;

    public OpenCollection(EntityTurn turn, string name, string keyFormat, IPageReader pages)
    {
        this.turn = turn;
        this.pages = pages;
        rootKey = turn.KeyOf(ValueKind.Items, name);
        using (var view = turn.Shard.View())
            stored = turn.IsOfFormerIncarnation ? null : view.Ahead(rootKey);
        Tree = new(stored is null ? NewRoot(keyFormat) : CollectionRoot.Parser.ParseFrom(stored.Memory.Span), pages);
    }

    public ItemTree Tree { get; private set; }

    /// <summary>Whether the member of the state that it replaces has been moved into it in this turn.</summary>
    public bool HasFormerItems { get; set; }

    public bool IsChanged => isCleared || Tree.Version > 0;

    /// <summary>How many values it changes before its pages are cut.</summary>
    public int ChangeCount => IsChanged ? Tree.PageChanges + (isCleared ? 2 : 1) : 0;

    /// <summary>Makes an object of an item, or returns the one that the method has already.</summary>
    public T Read<T>(ByteString key, ByteString value)
    {
        if (tracked.GetValueOrDefault(key) is TrackedItem<T> known)
            return known.Value;
        var options = turn.Context.Store;
        var bytes = new StoredValue(value.ToByteArray(), 0);
        if (!IsTracked<T>())
            return ValueReader.Read<T>(rootKey, bytes, options)!;
        var item = new TrackedItem<T>();
        item.Value = KeptMembers.Read<T>(item, rootKey, bytes, options)!;
        KeptMembers.Share(from: item, with: turn.RunningEntity);
        item.Saved = item.Serialize(options);
        tracked[key] = item;
        trackedBytes += key.Length + value.Length;
        return trackedBytes <= MaxTrackedBytes ? item.Value : throw new ShardStoreException(
            ShardStoreFailure.TooLarge,
            $"The turn has read more than {MaxTrackedBytes} bytes of items that it could change. Scan a large"
                + " collection in a [ReadOnly] method.");
    }

    public async ValueTask SetAsync<T>(ByteString key, T value)
    {
        var item = tracked.GetValueOrDefault(key) as TrackedItem<T>
            ?? Replacing<T>(HasMembers<T>() ? await Tree.FindAsync(key).ConfigureAwait(false) : null);
        item.Value = value;
        item.Saved = CheckSize(Serialize(item));
        if (IsTracked<T>())
            tracked[key] = item;
        await Tree.SetAsync(key, item.Saved).ConfigureAwait(false);
    }

    public ValueTask<bool> RemoveAsync(ByteString key)
    {
        tracked.Remove(key);
        return Tree.RemoveAsync(key);
    }

    public void Clear(string keyFormat)
    {
        var root = NewRoot(keyFormat);
        root.NextPosition = Tree.Root.NextPosition;
        Tree = new(root, pages);
        Tree.Top.IsChanged = true;
        tracked.Clear();
        isCleared = stored is not null || root.NextPosition > 0;
    }

    /// <summary>Sets the items whose objects the method has changed.</summary>
    public async ValueTask SaveObjectsAsync()
    {
        foreach (var (key, item) in tracked)
        {
            var current = Serialize(item);
            if (current != item.Saved)
                await Tree.SetAsync(key, CheckSize(current)).ConfigureAwait(false);
        }
    }

    /// <summary>Whether an operator has changed it since the turn has read it.</summary>
    public bool IsOutdated(ShardTransaction transaction) =>
        !(transaction.Find(rootKey)?.Memory ?? default).Span.SequenceEqual((stored?.Memory ?? default).Span);

    public void WriteTo(ShardTransaction transaction)
    {
        if (isCleared)
            TrashSweep.Discard(transaction, turn.Type, rootKey);
        foreach (var (number, page) in Tree.Changes)
        {
            var key = rootKey with { Name = ValueNames.Page(Tree.Root.Tree, number) };
            if (page is null)
                transaction.Remove(key);
            else
                transaction.Store(key, new(page.ToByteArray(), 0));
        }

        if (Tree.Root is { Count: 0, NextPosition: 0 })
            transaction.Remove(rootKey);
        else if (Tree.Top.IsChanged)
            transaction.Store(rootKey, new(Tree.Root.ToByteArray(), 0));
    }

    private static bool HasMembers<T>() => !typeof(T).IsPrimitive && typeof(T) != typeof(string);

    private bool IsTracked<T>() =>
        turn.MayWrite && HasMembers<T>() && RuntimeHelpers.IsReferenceOrContainsReferences<T>();

    /// <summary>The method can have moved objects into it from the state, or from another item.</summary>
    private ByteString Serialize(TrackedItem item)
    {
        KeptMembers.Share(from: turn.RunningEntity, with: item);
        return item.Serialize(turn.Context.Store);
    }

    /// <summary>An item that keeps the unknown members of the one that it replaces, if there is one.</summary>
    private TrackedItem<T> Replacing<T>(ByteString? former)
    {
        var item = new TrackedItem<T>();
        try
        {
            if (former is not null)
                KeptMembers.Read<T>(item, rootKey, new(former.ToByteArray(), 0), turn.Context.Store);
        }
        catch (ShardStoreException)
        {
            // Replacing an item is the way to repair an unreadable one.
        }

        return item;
    }

    private CollectionRoot NewRoot(string keyFormat) =>
        new() { Tree = turn.Context.Transport.Random.NextInt64(), KeyFormat = keyFormat };

    private ByteString CheckSize(ByteString item) => item.Length <= turn.Context.MaxPayloadBytes
        ? item
        : throw new ShardStoreException(
            ShardStoreFailure.TooLarge,
            $"An item has {item.Length} bytes. MaxValueBytes and MaxMessageBytes allow"
                + $" {turn.Context.MaxPayloadBytes}.");

    private abstract class TrackedItem
    {
        /// <summary>The object as it was when it was read or set.</summary>
        public ByteString Saved { get; set; } = ByteString.Empty;

        public abstract ByteString Serialize(ShardStoreOptions options);
    }

    private sealed class TrackedItem<T> : TrackedItem
    {
        public T Value { get; set; } = default!;

        public override ByteString Serialize(ShardStoreOptions options)
        {
            using var scratch = Scratch.Rent();
            KeptMembers.Write(this, scratch, Value, options);
            return ByteString.CopyFrom(scratch.Written);
        }
    }
}
