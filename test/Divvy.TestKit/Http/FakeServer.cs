using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Divvy.TestKit.Http;

/// <summary>A server on a free loopback port that answers as told, and keeps what it was asked.</summary>
public sealed class FakeServer : IAsyncDisposable
{
    private readonly WebApplication application;

    private FakeServer(WebApplication application) => this.application = application;

    public Uri Address => new(application.Urls.Single());

    /// <summary>Method, path with query, and body of every request so far, in order.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public static async Task<FakeServer> StartAsync(Func<HttpContext, Task> answer, X509Certificate2? certificate = null)
    {
        var builder = TestApplication.CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (certificate is not null)
                port.UseHttps(new HttpsConnectionAdapterOptions { ServerCertificate = certificate });
        }));
        var application = builder.Build();
        var server = new FakeServer(application);
        application.Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            var body = await reader.ReadToEndAsync();
            var request = context.Request;
            server.Requests.Enqueue($"{request.Method} {request.Path}{request.QueryString} {body}".TrimEnd());
            await answer(context);
        });
        await application.StartAsync();
        return server;
    }

    /// <summary>A server that answers everything with one status and body.</summary>
    public static Task<FakeServer> StartAsync(int status, string body, string contentType = "application/json") =>
        StartAsync(async context =>
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = contentType;
            await context.Response.WriteAsync(body);
        });

    public ValueTask DisposeAsync() => application.DisposeAsync();
}
