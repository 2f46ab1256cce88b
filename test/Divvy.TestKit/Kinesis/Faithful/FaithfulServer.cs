using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>A <see cref="FaithfulKinesis"/> on a free loopback port.</summary>
public sealed class FaithfulServer(WebApplication application, FaithfulKinesis service) : IAsyncDisposable
{
    public Uri Address => new(application.Urls.First());

    public FaithfulKinesis Service => service;

    public static async Task<FaithfulServer> StartAsync(FaithfulKinesis service)
    {
        var application = await TestApplication.ServeAsync(async context =>
        {
            var call = await JsonNode.ParseAsync(context.Request.Body);
            var (status, body, date) = service.Answer(context.Request.Headers["X-Amz-Target"].ToString(), call!);
            context.Response.StatusCode = status;
            context.Response.Headers.Date = date.ToString("R");
            context.Response.ContentType = "application/x-amz-json-1.1";
            context.Response.ContentLength = body.Length;
            await context.Response.WriteAsync(body);
        });
        return new FaithfulServer(application, service);
    }

    public ValueTask DisposeAsync() => application.DisposeAsync();
}
