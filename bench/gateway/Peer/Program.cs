// What suite.py measures gateways with:
//   gateway-peer instance PORT SERVER   an instance of namespace "bench" that answers 1 KB to GET /kb/{key},
//                                       and holds an idle stream of events for GET /kb/{key}/events
//   gateway-peer yarp PORT TARGET       YARP as its documentation sets it up, one route and one destination
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Divvy.Client.Hosting;
using Yarp.ReverseProxy.Configuration;

var builder = WebApplication.CreateSlimBuilder();
builder.Logging.ClearProviders();
builder.WebHost.UseUrls($"http://127.0.0.1:{int.Parse(args[1], CultureInfo.InvariantCulture)}");
if (args[0] == "yarp")
{
    builder.Services.AddReverseProxy().LoadFromMemory(
        [new RouteConfig { RouteId = "all", ClusterId = "one", Match = new RouteMatch { Path = "{**rest}" } }],
        [new ClusterConfig { ClusterId = "one", Destinations = new Dictionary<string, DestinationConfig> { ["d"] = new() { Address = args[2] } } }]);
    var proxy = builder.Build();
    proxy.MapReverseProxy();
    proxy.Run();
    return;
}
builder.Services.AddShardHost<NoState>("bench", options => options.Servers = [new Uri(args[2])]);
var app = builder.Build();
var body = new byte[1_024];
Array.Fill(body, (byte)'a');
app.MapGet("/kb/{key}", context =>
{
    context.Response.ContentType = "text/plain";
    context.Response.ContentLength = body.Length;
    return context.Response.Body.WriteAsync(body).AsTask();
});
app.MapGet("/kb/{key}/events", async context =>
{
    context.Response.ContentType = "text/event-stream";
    await context.Response.Body.FlushAsync();
    await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
});
app.Run();

internal sealed class NoState : IShardHandler;
