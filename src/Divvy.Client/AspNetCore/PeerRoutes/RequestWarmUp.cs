using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Divvy.Client.Requests;
using Divvy.Core.Identity;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.PeerRoutes;

/// <summary>Sends this instance what a former owner would: a shard's state, and a request that is sent on. It has no
/// shard, so it refuses both.</summary>
internal sealed class RequestWarmUp : IWarmUp
{
    public const string Path = "/_divvy/warm-up";

    public async Task RunAsync(ShardHost host, string address, CancellationToken cancellationToken)
    {
        var shard = new ShardId("warm-up");
        await host.HandOvers
            .SendAsync(shard, default, new SessionRef(host.InstanceId, default), address, new HandOver(new byte[1]))
            .ConfigureAwait(false);
        // It passes the application's middleware, whose first request builds the table of routes.
        var context = new DefaultHttpContext { RequestAborted = cancellationToken };
        (context.Request.Method, context.Request.Path) = (HttpMethods.Options, Path);
        (context.Request.Scheme, context.Request.Protocol) = (new Uri(address).Scheme, HttpProtocol.Http11);
        var target = new ForwardTarget(address, shard, default, default, IsHandOff: true);
        await new RequestForwarder(host, usesTunnels: false)
            .SendAsync(context, target, host.Options.WarmUpTimeout, static _ => true, abandoned: cancellationToken)
            .ConfigureAwait(false);
    }
}
