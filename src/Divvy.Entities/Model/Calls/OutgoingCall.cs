using Divvy.Entities.Protocol;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>A call to an entity that is about to be sent.</summary>
/// <param name="Transport">The namespace of the entity.</param>
/// <param name="Type">Its class.</param>
/// <param name="Key">Its key.</param>
/// <param name="Call">What is sent.</param>
/// <param name="IsReadOnly">Whether the caller's version of the method only reads.</param>
internal readonly record struct OutgoingCall(
    EntityTransport Transport, string Type, string Key, Call Call, bool IsReadOnly)
{
    /// <summary>The entity, as the chain of a call names it.</summary>
    public string Target => $"{Transport.Namespace}/{Type}/{Key}";

    /// <summary>Identifies the call in a journal. A parameter that is added with a default value does not change it.
    /// </summary>
    public ByteString ToJournalHash()
    {
        var invocation = Call.Invocation;
        var identity = new Invocation
        {
            Method = $"{Target.Length}/{Target}/{invocation.Method}/{Call.Once?.Name}",
            Arguments = { invocation.Arguments.Take(invocation.RequiredArguments) },
        };
        return ByteString.CopyFrom(ValueNames.Digest(identity.ToByteArray()));
    }

    public override string ToString() => $"{Type}/{Key}.{Call.Invocation.Method}";
}
