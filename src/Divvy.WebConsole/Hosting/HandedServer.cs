using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.WebConsole.Hosting;

/// <summary>Stands in for Kestrel and for the process's signals: runs another application's requests through this
/// one's pipeline.</summary>
internal sealed class HandedServer : IServer, IHostLifetime, IStartupFilter
{
    /// <summary>How long requests in progress may take when the server stops.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Task, bool> running = new();
    private RequestDelegate pipeline = null!;
    private IServiceProvider services = null!;

    public IFeatureCollection Features { get; } = new FeatureCollection();

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => builder =>
    {
        services = builder.ApplicationServices;
        next(builder.Use(rest => pipeline = rest));
    };

    public async Task ServeAsync(HttpContext http, string root)
    {
        var request = http.Request;
        var outer = (request.PathBase, request.Path, http.RequestServices);
        await using var scope = services.CreateAsyncScope();
        request.Path.StartsWithSegments(root, out var rest);
        (request.PathBase, request.Path, http.RequestServices) = (root, rest, scope.ServiceProvider);
        http.SetEndpoint(null);
        request.RouteValues.Clear();
        var serving = pipeline(http);
        running[serving] = true;
        try
        {
            await serving;
        }
        finally
        {
            running.TryRemove(serving, out _);
            (request.PathBase, request.Path, http.RequestServices) = outer;
        }
    }

    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken) => await Task.WhenAll(running.Keys)
        .WaitAsync(Patience, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
    }
}
