using System.Net;
using Divvy.Gateway.Tests.Cluster;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway.Tests.Forwarding;

/// <summary>A gateway behind an application's middleware, and before that of its instances.</summary>
public sealed class MiddlewareTests
{
    [Fact]
    public async Task Form_ThatAMiddlewareHasRead_ReachesTheOwner()
    {
        await using var cluster = await StartAsync(_ => Task.CompletedTask);

        using var response = await cluster.Http.PutAsync("/values/k?form", new FormUrlEncodedContent([new("a", "b")]));

        cluster.Values["k"].ShouldBe("a=b");
    }

    [Theory]
    [InlineData("stored", "")]
    [InlineData("stored", "trailers")]
    [InlineData("output", "")]
    [InlineData("output", "trailers")]
    public async Task Response_ThatBreaksOff_IsNotCached(string cache, string encoding)
    {
        var broken = new SemaphoreSlim(0);
        await using var cluster = await StartAsync(async context =>
        {
            context.Response.Headers.CacheControl = "public, max-age=60";
            await context.Response.WriteAsync("[1,2,");
            await context.Response.Body.FlushAsync();
            await broken.WaitAsync(context.RequestAborted);
            context.Abort();
        });

        for (var round = 0; round < 3; round++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"/tenant/half?{cache}") { Headers = { { "X-Tenant", "a" } } };
            if (encoding is not "")
                request.Headers.TE.Add(new(encoding));
            using var response = await cluster.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            broken.Release();
            await Should.ThrowAsync<HttpRequestException>(response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task Responses_ToOtherQueries_AreCachedApart()
    {
        await using var cluster = await StartAsync(context =>
        {
            context.Response.Headers.CacheControl = "public, max-age=60";
            return context.Response.WriteAsync($"{context.Request.Query["page"]}");
        });
        cluster.Http.DefaultRequestHeaders.Add("X-Tenant", "a");

        foreach (var page in "1212")
            (await cluster.Http.GetStringAsync($"/tenant/list?stored&page={page}")).ShouldBe($"{page}");
    }

    [Fact]
    public async Task Preflight_WithoutTheKeysHeader_ReachesAnInstance()
    {
        await using var cluster = await StartAsync(context => Results.NoContent().ExecuteAsync(context));
        using var request = new HttpRequestMessage(HttpMethod.Options, "/tenant/cart") { Headers = { { "Access-Control-Request-Method", "GET" } } };

        using var response = await cluster.Http.SendAsync(request);

        response.StatusCode.ShouldBe(HttpStatusCode.NoContent);
    }

    private static Task<ValueCluster> StartAsync(RequestDelegate handler) =>
        ValueCluster.StartAsync(instances: 1, options => options.Cache = CacheMode.Off, endpoints: app => app.Map("/tenant/{**rest}", handler));
}
