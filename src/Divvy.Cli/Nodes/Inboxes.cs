using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Node;

namespace Divvy.Cli.Nodes;

/// <summary>Stores the number of messages of each key, and the last one, for both HTTP and gRPC callers.</summary>
internal sealed class Inboxes(ShardNode node, ShardStore store)
{
    public InboxView Read(string key, Shard shard) => Show(key, shard, store.Get<Inbox>(key));

    public async Task<InboxView> AddAsync(string key, Shard shard, string text) =>
        Show(key, shard, await store.UpdateAsync<Inbox>(key, inbox => new Inbox(inbox.Count + 1, text)));

    private InboxView Show(string key, Shard shard, Inbox inbox) =>
        new(key, inbox.Count, inbox.Last, node.Name, shard.Id.Value, shard.Generation.Value);

    private readonly record struct Inbox(long Count, string? Last);
}
