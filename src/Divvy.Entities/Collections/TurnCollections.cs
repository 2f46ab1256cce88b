using System.Runtime.ExceptionServices;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The collections that one turn uses (E19 in docs/design/entities.md). It runs their operations one after the
/// other, in the order in which the method has started them. Thread-safe.</summary>
internal sealed class TurnCollections(EntityTurn turn) : IDisposable
{
    /// <summary>The values that a turn's collections can change. The rest of its transaction is for its other changes.
    /// </summary>
    public const int MaxChanges = 80;

    /// <summary>PostgreSQL compresses a row of more than about 2,000 bytes.</summary>
    private const int PageBytes = 1500;

    private readonly Dictionary<string, OpenCollection> open = [];
    private readonly TurnPages pages = new(turn.Shard, turn.Key);
    private Task last = Task.CompletedTask;
    private volatile bool hasEnded;

    /// <summary>Captured once. Otherwise each later operation would lengthen the exception's stack trace.</summary>
    private ExceptionDispatchInfo? firstFailure;

    /// <summary>Why the turn must fail, even if its method has caught that exception or has not awaited it.</summary>
    public Exception? Stopped => firstFailure?.SourceException;

    public int ChangeCount => open.Values.Sum(collection => collection.ChangeCount);

    /// <summary>Whether the entity has an item in any collection after this turn. Call it when the method has returned.
    /// </summary>
    public bool HasItems()
    {
        if (open.Values.Any(collection => collection.Tree.Root.Count > 0))
            return true;
        var used = open.Keys.Select(name => turn.KeyOf(ValueKind.Items, name)).ToHashSet();
        using var view = turn.Shard.View();
        foreach (var root in view.ListAhead(turn.KeyOf(ValueKind.Items)).Where(root => !used.Contains(root)))
        {
            if (view.Ahead(root) is { } stored && CollectionRoot.Parser.ParseFrom(stored.Memory.Span).Count > 0)
                return true;
        }

        return false;
    }

    /// <summary>Runs an operation on a collection.</summary>
    /// <param name="source">The collection.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="clears">It removes all items, so their keys can have any type.</param>
    public ValueTask<T> RunAsync<T>(
        CollectionSource source, Func<OpenCollection, ValueTask<T>> operation, bool clears = false)
    {
        var result = InOrderAsync(async () =>
        {
            var collection = await OpenAsync(source, clears).ConfigureAwait(false);
            return await operation(collection).ConfigureAwait(false);
        });
        // Whether a page is in memory must not decide the order of the turn's branches (E32).
        var mayWait = turn.Shard.Loader is not null || !result.IsCompleted;
        return mayWait && turn.MayWrite ? turn.Thread.Follow(result.AsTask()) : result;
    }

    /// <summary>The method has returned. Waits for its operations, and adds their changes to those of the turn.
    /// </summary>
    public async ValueTask CompleteAsync()
    {
        var isChanged = await InOrderAsync(async () =>
        {
            hasEnded = true;
            foreach (var collection in open.Values)
                await collection.SaveObjectsAsync().ConfigureAwait(false);
            return ChangeCount > 0;
        }).ConfigureAwait(false);
        if (isChanged && turn.MayWrite && turn.IsRunning)
            turn.Changes.Collections = this;
    }

    /// <summary>Adds the changes to the turn's transaction.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="room">How many values it can still write.</param>
    public void WriteTo(ShardTransaction transaction, int room)
    {
        var changed = open.Values.Where(one => one.IsChanged).ToList();
        if (changed.Exists(collection => collection.IsOutdated(transaction)))
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "An operator has changed a collection.");

        // The pages that a value cannot hold get the room first.
        var splitter = new PageSplitter(room - ChangeCount);
        var maxValueBytes = turn.Context.Store.MaxValueBytes;
        changed.ForEach(collection => splitter.Split(collection.Tree, maxValueBytes / 2));
        changed.ForEach(collection => splitter.Split(collection.Tree, Math.Min(PageBytes, maxValueBytes / 4)));
        changed.ForEach(collection => collection.WriteTo(transaction));
    }

    public void Dispose()
    {
        hasEnded = true;
        pages.Dispose();
    }

    private async ValueTask<T> InOrderAsync<T>(Func<ValueTask<T>> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref last, done.Task).ConfigureAwait(false);
        try
        {
            ThrowIfOver();
            var result = await work().ConfigureAwait(false);
            RejectIfTooLarge();
            return result;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            firstFailure ??= ExceptionDispatchInfo.Capture(failure);
            throw;
        }
        finally
        {
            done.SetResult();
        }
    }

    private void ThrowIfOver()
    {
        firstFailure?.Throw();
        if (hasEnded)
            throw new InvalidOperationException($"{turn} has ended. Await all uses of a collection in the method.");
    }

    private void RejectIfTooLarge()
    {
        if (turn.MayWrite && ChangeCount > MaxChanges)
        {
            throw new ShardStoreException(
                ShardStoreFailure.TooLarge,
                $"The turn changes more than {MaxChanges} pages of collections. Items that are far apart have a page"
                    + " each, so continue in a message to the entity itself.");
        }
    }

    private async ValueTask<OpenCollection> OpenAsync(CollectionSource source, bool clears)
    {
        if (!open.TryGetValue(source.Name, out var collection))
        {
            collection = new(turn, source.Name, source.KeyFormat, pages);
            open[source.Name] = collection;
        }

        if (collection.Tree.Root.KeyFormat != source.KeyFormat && clears)
            collection.Clear(source.KeyFormat);
        if (collection.Tree.Root.KeyFormat != source.KeyFormat)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Unreadable,
                $"The collection '{source.Name}' is stored as another kind, or with keys of another type. Copy its"
                    + " items into a collection with another name.");
        }

        if (source.MoveFormerAsync is { } move && !collection.HasFormerItems)
        {
            collection.HasFormerItems = true;
            await move(collection, turn.MayWrite).ConfigureAwait(false);
        }

        return collection;
    }
}
