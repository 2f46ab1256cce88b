using System.Collections.Concurrent;
using Divvy.Commands.Processes;
using Divvy.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Lab.HotPartition.Tracing;

/// <summary>Takes traces of the lab's processes, so that a run can assert what a person would look up in a viewer.
/// Keeps the newest. Thread-safe.</summary>
internal sealed class TraceCollector : IAsyncDisposable
{
    private const int MostKept = 20_000;

    private readonly ConcurrentQueue<SeenSpan> spans = new();
    private readonly WebApplication app;

    private TraceCollector(WebApplication app, Uri address) => (this.app, Address) = (app, address);

    /// <summary>For <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>, with the protocol <c>http/protobuf</c>.</summary>
    public Uri Address { get; }

    public IReadOnlyCollection<SeenSpan> Spans => [.. spans];

    public static async Task<TraceCollector> StartAsync(CancellationToken cancellationToken)
    {
        var port = FreePort.Find();
        var builder = UnwatchedHost.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenLocalhost(port));
        var collector = new TraceCollector(builder.Build(), new Uri($"http://127.0.0.1:{port}"));
        collector.app.MapPost("/v1/traces", collector.TakeAsync);
        await collector.app.StartAsync(cancellationToken);
        return collector;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task TakeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        foreach (var span in OtlpTraces.Parse(body.ToArray()))
            spans.Enqueue(span);
        while (spans.Count > MostKept)
            spans.TryDequeue(out _);
        context.Response.ContentType = "application/x-protobuf";
    }
}
