using Divvy.Client.Calls;
using Divvy.Client.Calls.Connections;
using Google.Protobuf;

namespace Divvy.Entities.Protocol;

[ShardCall("divvy.entity", IsIdempotent = true)]
internal sealed partial class EntityRequest : IProtocolMessage, ICheckpointHolder
{
    /// <summary>The version of the protocol that requests and replies state.</summary>
    public const int CurrentProtocol = 3;

    /// <summary>The first protocol with journals and request records.</summary>
    public const int RecordsProtocol = 1;

    /// <summary>The first protocol whose owners give the calls with an idempotency key a seed.</summary>
    public const int SeedsProtocol = 2;

    /// <summary>The first protocol whose request records have the details of their callers.</summary>
    public const int CallersProtocol = 2;

    /// <summary>The first protocol whose journals have the order of replies, and know calls that changed nothing.
    /// </summary>
    public const int OrderProtocol = 3;

    /// <summary>The first protocol whose callers mark the values of migrated types.</summary>
    public const int MarksProtocol = 3;

    /// <summary>The first protocol with compact receipts of keys, with keys at entities, and with waits.</summary>
    public const int KeysProtocol = 3;

    /// <summary>No class has this name. Asking whether one of its entities exists returns the record of shapes, and is
    /// a request that earlier releases accept from any caller.</summary>
    public const string ShapesType = "~shapes";

    /// <summary>The <see cref="EntityTransport.ImportPhase"/> in which its cause began. It is not sent. Null: it rests
    /// on no stored value.</summary>
    public int? ImportPhase { get; set; }

    public void NoteRetry()
    {
        lock (this)
            IsRetry = true;
    }

    public bool TryKeepCheckpoint(ReadOnlySpan<byte> checkpoint)
    {
        lock (this)
        {
            if (IsRetry)
                return false;
            Journal = ByteString.CopyFrom(checkpoint);
            return true;
        }
    }
}
