using System.Collections.Concurrent;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>Wraps Kestrel to get the application that it serves. Tunneled requests enter that application where
/// Kestrel's do, so they are traced, counted and logged alike. Thread-safe.</summary>
internal sealed partial class ApplicationServer(IServer kestrel, KestrelServerOptions options, ILogger logger) : IServer
{
    private const int MaxUnusedContexts = 256;

    public IFeatureCollection Features => kestrel.Features;

    public KestrelServerOptions Options => options;

    /// <summary>Runs a request to its end, and does not throw. Null: the server has not started.</summary>
    public Func<TunneledRequest, Task>? Run { get; private set; }

    /// <summary>Reads a request that <see cref="Run"/> accepts. Null: the server has not started.</summary>
    public Func<ServedTunnel, uint, HeadReader, TunneledRequest>? Read { get; private set; }

    /// <summary>Does nothing if the application has another server.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.LastOrDefault(one => one.ServiceType == typeof(IServer) && !one.IsKeyedService)
            is not { ImplementationType: { } type } server || type.Assembly != typeof(KestrelServer).Assembly)
            return;
        services[services.IndexOf(server)] = ServiceDescriptor.Singleton<IServer>(provider => new ApplicationServer(
            (IServer)provider.GetRequiredService(type),
            provider.GetRequiredService<IOptions<KestrelServerOptions>>().Value,
            provider.GetRequiredService<ILogger<ApplicationServer>>().Escaped()));
        services.AddSingleton(type);
    }

    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull
    {
        var unused = new ConcurrentQueue<TContext>();
        Read = static (connection, number, head) => new TunneledRequest<TContext>(connection, number, head);
        Run = request => RunAsync(application, (TunneledRequest<TContext>)request, unused);
        return kestrel.StartAsync(application, cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => kestrel.StopAsync(cancellationToken);

    public void Dispose() => kestrel.Dispose();

    private async Task RunAsync<TContext>(
        IHttpApplication<TContext> application, TunneledRequest<TContext> request, ConcurrentQueue<TContext> unused)
        where TContext : notnull
    {
        var (response, failure) = (request.Response, default(Exception));
        try
        {
            request.HostContext = unused.TryDequeue(out var used) ? used : default;
            var context = application.CreateContext(request);
            try
            {
                await application.ProcessRequestAsync(context).ConfigureAwait(false);
                await response.CompleteAsync().ConfigureAwait(false);
            }
            catch (Exception thrown)
            {
                if (!response.Sender.IsAborted || thrown is not (OperationCanceledException or IOException))
                    LogFailure(logger, failure = thrown);
                await response.FailAsync(thrown).ConfigureAwait(false);
            }
            while (response.TakeCompletedCallback() is var (callback, state))
            {
                try
                {
                    await callback(state).ConfigureAwait(false);
                }
                catch (Exception thrown)
                {
                    LogFailure(logger, thrown);
                }
            }
            application.DisposeContext(context, failure);
            // Code that is still busy with an aborted request must not meet the next one.
            if (request.HostContext is { } kept && !response.Sender.IsAborted && unused.Count < MaxUnusedContexts)
                unused.Enqueue(kept);
        }
        catch (Exception thrown)
        {
            LogFailure(logger, thrown);
            response.Abort();
        }
        finally
        {
            request.Connection.Finished();
        }
    }

    [LoggerMessage(LogLevel.Error, "An unhandled exception was thrown by the application for a forwarded request")]
    private static partial void LogFailure(ILogger logger, Exception failure);
}
