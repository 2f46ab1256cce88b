using Divvy.Client.Calls;

namespace Divvy.Entities.Protocol;

[ShardCall("divvy.entity", IsIdempotent = true)]
internal sealed partial class EntityRequest : IProtocolMessage
{
    /// <summary>The version of the protocol that requests and replies state.</summary>
    public const int CurrentProtocol = 1;

    void IProtocolMessage.NoteRetry() => IsRetry = true;
}
