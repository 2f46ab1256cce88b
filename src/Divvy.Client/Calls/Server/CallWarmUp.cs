using System.Text;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Calls.Server;

/// <summary>Calls this instance as a former owner would. It has no shard, so it refuses.</summary>
internal sealed class CallWarmUp(IServiceProvider services) : IWarmUp
{
    private const uint AnswerWithinMs = 5_000;

    public async Task RunAsync(ShardHost host, string address, CancellationToken cancellationToken)
    {
        if (services.GetKeyedService<CallEndpoint>(host.Namespace) is not { } door)
            return;
        var line = await door.Peers.ConnectAsync(address, cancellationToken).ConfigureAwait(false);
        var call = new RelayedCall { DueMs = door.NowMs + AnswerWithinMs };
        var name = Encoding.UTF8.GetBytes(door.Methods.First().Name);
        var head = new CallHead { Shard = "warm-up"u8, Method = name, LeftMs = AnswerWithinMs };
        await line.SendAsync(call, head, default, cancellationToken).ConfigureAwait(false);
        line.Retire();
        // Last: some serializers refuse a null.
        foreach (var method in door.Methods)
            method.WarmUp(door.Options.Serializer);
    }
}
