using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Stores a value of an entity in the form that this build writes, for <c>divvy shapes rewrite</c>.</summary>
internal sealed class EntityRewrite(OpenShard shard, TurnRunner turns, ValueRewriter rewriter)
{
    /// <summary>False: the value had that form already, or holds none of the chosen types.</summary>
    public async Task<bool> RunAsync(StateKey key, StoredValue value)
    {
        if (!Bookkeeping.Includes(key.Name))
            return await RewriteStateAsync(key, value).ConfigureAwait(false);
        var bytes = Bookkeeping.IsPage(key.Name)
            ? await RewritePageAsync(key, value).ConfigureAwait(false)
            : Rewrite(key.Name, value.Memory.Span);
        if (bytes is not null)
            await OperatorRewrites.ReplaceAsync(shard, key, value, bytes).ConfigureAwait(false);
        return bytes is not null;
    }

    /// <summary>A turn replaces it, because a running one would fail if its state changed.</summary>
    private async Task<bool> RewriteStateAsync(StateKey key, StoredValue value)
    {
        if (rewriter.Rewrite(value.Memory.Span, PlaceKind.State, key.Name) is not { } bytes)
            return false;
        var turn = turns.NewTurn(key.Name, key.Key, new RewriteSource(value, bytes), default);
        try
        {
            await turns.RunAsync(turn, default).ConfigureAwait(false);
        }
        catch (ShardStoreException busy) when (busy.Failure == ShardStoreFailure.Overloaded)
        {
            // The next pass finds it again.
        }

        return true;
    }

    private byte[]? Rewrite(string name, ReadOnlySpan<byte> bytes)
    {
        if (ValueNames.Parse(name) is not var (type, kind, rest))
            return null;
        switch (kind)
        {
            case ValueKind.Draft:
                return rewriter.Rewrite(bytes, PlaceKind.State, type);
            case ValueKind.Event:
                return rewriter.Rewrite(bytes, PlaceKind.Events, type);
            case ValueKind.Items:
                var root = CollectionRoot.Parser.ParseFrom(bytes);
                return root.Page is { } top && RewriteItems(top, type, rest) ? root.ToByteArray() : null;
            case ValueKind.Timer:
                var timer = StoredTimer.Parser.ParseFrom(bytes);
                return RewriteCalls(timer, type, type, timer.Message, timer.Successor?.Message);
            case ValueKind.Effect:
                var effect = Message.Parser.ParseFrom(bytes);
                return RewriteCalls(effect, type, type, effect);
            case ValueKind.Parked:
                var parked = Parked.Parser.ParseFrom(bytes);
                return RewriteCalls(parked, type, type, parked.Message);
            case ValueKind.Outbox:
                var envelope = Envelope.Parser.ParseFrom(bytes);
                return RewriteCalls(envelope, type, envelope.Receiver?.Type ?? "", envelope.Message);
            case ValueKind.Bundle when rest is "" && rewriter.MayRewriteArguments:
                throw new InvalidDataException(
                    "Its messages wait for room in the outbox. Repeat the command when they have been delivered.");
            default:
                return null;
        }
    }

    private byte[]? RewriteCalls(IMessage whole, string sender, string receiver, params Message?[] messages)
    {
        var changed = messages.Count(
            one => one?.Invocation is not null && rewriter.Rewrite(new(sender, receiver, one)));
        return changed > 0 ? whole.ToByteArray() : null;
    }

    private bool RewriteItems(ItemPage page, string owner, string collection)
    {
        var places = rewriter.CollectionsOf(owner, collection);
        if (places.Count > 1 && rewriter.CollectionOwners.Contains(owner))
        {
            throw new InvalidDataException(
                $"The name '{collection}' fits collections of several types. Make more of their names constant, so that"
                + " only one fits.");
        }

        if (places.Count == 0 && rewriter.IsState(owner) && !rewriter.WasRecorded(owner, collection))
        {
            throw new InvalidDataException(
                $"The type of the collection '{collection}' is not recorded. Open it in {owner} with its own type, and"
                + " not through a generic method.");
        }

        var hasChanged = false;
        for (var index = 0; places.Count == 1 && index < page.Values.Count; index++)
        {
            if (rewriter.Rewrite(page.Values[index].Span, PlaceKind.Items, owner, places[0].Name) is not { } item)
                continue;
            page.Values[index] = UnsafeByteOperations.UnsafeWrap(item);
            hasChanged = true;
        }

        return hasChanged;
    }

    private async Task<byte[]?> RewritePageAsync(StateKey key, StoredValue value)
    {
        if (!rewriter.CollectionOwners.Any())
            return null;
        if (await shard.UseAsync(key.Key, key, FindCollection, default).ConfigureAwait(false) is not var (owner, name))
            return null;
        var page = ItemPage.Parser.ParseFrom(value.Memory.Span);
        return RewriteItems(page, owner, name) ? page.ToByteArray() : null;
    }

    /// <summary>A page names only its tree. Null: no chosen collection has that.</summary>
    private (string Owner, string Name)? FindCollection(OpenShard open, StateKey page)
    {
        using var view = open.View();
        foreach (var owner in rewriter.CollectionOwners)
        {
            foreach (var key in view.ListAhead(new(page.Key, ValueNames.Of(owner, ValueKind.Items))))
            {
                if (view.Ahead(key) is not { } root)
                    continue;
                var tree = ValueNames.Page(CollectionRoot.Parser.ParseFrom(root.Memory.Span).Tree, 0);
                if (ValueNames.TreeOf(tree) == ValueNames.TreeOf(page.Name))
                    return (owner, ValueNames.Parse(key.Name)!.Value.Tail);
            }
        }

        return null;
    }

    /// <summary>Replaces a state that is unchanged. It runs no method, and does not count as a use.</summary>
    private sealed class RewriteSource(StoredValue read, byte[] bytes) : ITurnSource
    {
        public Invocation Invocation { get; } = new();

        public TurnIdentity Identity => new("rewrite", "");

        public bool KeepsEntity => false;

        public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
        {
            var stored = view.Ahead(new(turn.Key, turn.Type));
            if (stored is { } current && current.Memory.Span.SequenceEqual(read.Memory.Span))
                turn.Changes.SetState(bytes);
            return new();
        }

        public void End(EntityTurn turn, EntityReply reply)
        {
        }
    }
}
