using System.Diagnostics;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Http2;
using Divvy.Rpc;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>A client whose request is several calls, each made of the answers before it. One that finds its connection
/// closed begins again on the next.</summary>
internal sealed class DialogueClient(LoadRun run, ChannelSlot slot, Func<CallChannel, Task> dialogue) : LoadClient(run)
{
    public override void Send() => _ = SendAsync();

    private async Task SendAsync()
    {
        var status = CallStatus.Ok;
        Started = Stopwatch.GetTimestamp();
        try
        {
            // Without yielding, answers that are there at once would nest request in request on the stack.
            await dialogue(slot.Channel).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        catch (RpcException failure) when (failure.NeverSent)
        {
            slot.Park(this);
            return;
        }
        catch (RpcException failure)
        {
            status = new CallStatus(failure.Code, failure.Detail);
        }
        catch (InvalidProtocolBufferException failure)
        {
            status = new CallStatus(RpcStatusCode.Internal, failure.Message);
        }
        OnEnd(status);
    }
}
