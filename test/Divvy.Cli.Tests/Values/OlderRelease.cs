using System.Net;
using Divvy.Rpc.Sharding;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Tests.Values;

/// <summary>Hides what version 0.4.0 does not know about dropping work.</summary>
internal static class OlderRelease
{
    private const int LastOperation = 20;

    /// <summary>For <see cref="ValueCluster.Intercept"/>: the owner gets an action or operation that it does not know.</summary>
    public static async Task AsOwnerAsync(HttpContext http, RequestDelegate next)
    {
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        var request = OperatorRequest.Parser.ParseFrom(body.ToArray());
        if ((int)request.OperationCase > LastOperation)
            request.ClearOperation();
        if (request.Work is { Action: > OperatorWork.Types.Action.Drop })
            request.Work.Action = (OperatorWork.Types.Action)99;
        http.Request.Body = new MemoryStream(request.ToByteArray());
        http.Request.ContentLength = request.CalculateSize();
        await next(http);
    }

    /// <summary>Starts a proxy for the cluster's server that rejects the newer route and parameter.</summary>
    public static async Task<WebApplication> StartServerAsync(ValueCluster cluster)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var proxy = builder.Build();
        proxy.Run(async http => await (await RespondAsync(cluster, http.Request)).ExecuteAsync(http));
        await proxy.StartAsync();
        return proxy;
    }

    private static async Task<IResult> RespondAsync(ValueCluster cluster, HttpRequest request)
    {
        if (request.Path.Value!.EndsWith("/drop-one", StringComparison.Ordinal) || request.Path.Value.Contains("/pending", StringComparison.Ordinal))
            return Results.Problem($"POST {request.Path} is not part of the API: see /openapi/v1.json", statusCode: 404);
        if (request.Query.ContainsKey("no-handler"))
            return Results.Problem("'no-handler' is not a parameter: use class, method, cause, until, from", statusCode: 400);
        using var client = new HttpClient { BaseAddress = cluster.Address, DefaultRequestHeaders = { Authorization = new("Bearer", "admin") } };
        using var forwarded = new HttpRequestMessage(new(request.Method), request.GetEncodedPathAndQuery());
        using var response = await client.SendAsync(forwarded);
        return Results.Text(await response.Content.ReadAsStringAsync(), "application/json", statusCode: (int)response.StatusCode);
    }
}
