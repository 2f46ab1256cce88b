using Divvy.Client.Calls;

namespace Divvy.Entities.Protocol;

[ShardCall("divvy.entity", IsIdempotent = true)]
internal sealed partial class EntityRequest : IProtocolMessage
{
    void IProtocolMessage.NoteRetry() => IsRetry = true;
}
