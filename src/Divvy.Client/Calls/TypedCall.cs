using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Microsoft.Extensions.ObjectPool;

namespace Divvy.Client.Calls;

/// <summary>A pending call with its reply, used again and again.</summary>
internal sealed class TypedCall<TReply> : PendingCall
{
    private static readonly ObjectPool<TypedCall<TReply>> Pool =
        new DefaultObjectPool<TypedCall<TReply>>(new DefaultPooledObjectPolicy<TypedCall<TReply>>(), 1_024);

    private IShardCallSerializer? serializer;

    public TReply? Reply { get; set; }

    public static TypedCall<TReply> Rent(IShardCallSerializer serializer)
    {
        var call = Pool.Get();
        call.serializer = serializer;
        return call;
    }

    /// <summary>Only after its answer was awaited.</summary>
    public void Return()
    {
        Reset();
        Reply = default;
        Pool.Return(this);
    }

    protected override bool Take(CallStatus status, ReadOnlySpan<byte> body)
    {
        if (status != CallStatus.Ok)
            return false;
        try
        {
            Reply = serializer!.Read<TReply>(body);
        }
        catch (Exception failure)
        {
            Failure = failure;
        }
        return true;
    }
}
