using Divvy.Client.Calls.Wire;

namespace Divvy.Client.Calls.Connections;

/// <summary>A call that an instance sends on: its answer is passed back as it came.</summary>
internal sealed class RelayedCall : PendingCall
{
    public byte[] Body { get; private set; } = [];

    protected override bool Take(CallStatus status, ReadOnlySpan<byte> body)
    {
        Body = body.ToArray();
        return status == CallStatus.Ok;
    }
}
