using System.Diagnostics;
using Divvy.Lab.Benchmarking.Http2;

namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>A client whose request is one call. It owns what it sends from and never allocates on the way.</summary>
internal sealed class CallClient : LoadClient, ICallReceiver
{
    private readonly ChannelSlot slot;
    private readonly string path;
    private readonly IRequestMessage message;
    private readonly ClientStream stream;

    public CallClient(LoadRun run, ChannelSlot slot, LoadOperation operation, int number)
        : base(run)
    {
        this.slot = slot;
        path = operation.Path;
        message = operation.MessageOf(number);
        stream = new ClientStream(this);
    }

    public override void Send()
    {
        var request = message.For(Index);
        Started = Stopwatch.GetTimestamp();
        if (!slot.Channel.Start(stream, path, request))
            slot.Park(this);
    }

    public void OnMessage(ReadOnlySpan<byte> message)
    {
        // A load measures when answers come, not what is in them.
    }
}
