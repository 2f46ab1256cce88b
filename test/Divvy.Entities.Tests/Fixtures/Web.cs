using System.Security.Claims;
using Divvy.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Adds endpoints to a <see cref="World"/>, with a login that takes its claims from a header.</summary>
internal sealed class Web(Action<IEndpointRouteBuilder> map) : IStartupFilter
{
    public static Task<World> StartAsync(
        Action<IEndpointRouteBuilder> map, Action<EntityOptions>? options = null, Action<IServiceCollection>? more = null, int instances = 2) =>
        World.StartAsync(instances, options, more: services =>
        {
            services.AddSingleton<IStartupFilter>(new Web(map));
            // A crash does not wait for the requests that a test holds.
            services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMilliseconds(100));
            more?.Invoke(services);
        });

    /// <summary>Returns the status and the body.</summary>
    /// <param name="instance">Receives the request.</param>
    /// <param name="path">Its path and query.</param>
    /// <param name="key">Its idempotency key.</param>
    /// <param name="headers">More headers, such as <c>Login: sub=ann,tenant=a</c>.</param>
    public static async Task<string> PostAsync(TestInstance instance, string path, string key = "one", params string[] headers)
    {
        using var response = await SendAsync(instance, path, key, content: null, headers);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".ReplaceLineEndings(" ");
    }

    public static async Task<HttpResponseMessage> SendAsync(TestInstance instance, string path, string key, HttpContent? content, params string[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = content };
        foreach (var header in headers.Append($"Idempotency-Key: {key}").Select(one => one.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        return await instance.CreateClient().SendAsync(request);
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app.Use((context, inner) =>
        {
            if (context.Request.Headers["Login"] is [{ } login])
                context.User = new(new ClaimsIdentity(login.Split(',').Select(one => one.Split('=')).Select(one => new Claim(one[0], one[1])), "test"));
            // It stands for Authorization, whose changes Divvy knows to ignore.
            context.Request.Headers.Remove("Login");
            // As the middleware of a tenant sets it, when it takes the tenant out of the path.
            if (context.Request.Headers.Remove("Base", out var pathBase))
                context.Request.PathBase = $"{pathBase}";
            return inner(context);
        }));
        app.UseEndpoints(map);
    };
}
