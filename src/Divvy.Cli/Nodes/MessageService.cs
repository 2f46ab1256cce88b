using Divvy.Client.AspNetCore;
using Grpc.Core;

namespace Divvy.Cli.Nodes;

/// <summary>The gRPC service of messages.proto. Its methods run at the owner of the call's key.</summary>
[RequireShard(Header = "key")]
internal sealed class MessageService(Shard shard, Inboxes inboxes) : Messages.MessagesBase
{
    public override async Task<InboxReply> Send(SendRequest request, ServerCallContext context) =>
        ToReply(await inboxes.AddAsync(shard.Key!, shard, request.Text));

    public override Task<InboxReply> Get(GetRequest request, ServerCallContext context) =>
        Task.FromResult(ToReply(inboxes.Read(shard.Key!, shard)));

    private static InboxReply ToReply(InboxView inbox)
    {
        var reply = new InboxReply
        {
            Key = inbox.Key,
            Count = inbox.Count,
            Node = inbox.Node,
            Shard = inbox.Shard,
            Generation = inbox.Generation,
        };
        if (inbox.Last is not null)
            reply.Last = inbox.Last;
        return reply;
    }
}
