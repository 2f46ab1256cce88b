using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Divvy.Server;

/// <summary>Shows the meter of one server to Prometheus, whatever else the process measures and exports.</summary>
internal sealed class MetricsEndpoint : IDisposable
{
    private readonly MeterProvider provider;
    private readonly RequestDelegate scrape;
    private long scrapedAt;

    public MetricsEndpoint(Meter meter, IApplicationBuilder application)
    {
        provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(meter.Name)
            // Another server in this process has a meter of the same name.
            .AddView(instrument => instrument.Meter == meter ? null : MetricStreamConfiguration.Drop)
            .AddPrometheusExporter(static options =>
            {
                options.ScrapeResponseCacheDurationMilliseconds = 0;
                options.ScopeInfoEnabled = false;
                options.TargetInfoEnabled = false;
            })
            .Build();
        var branch = application.New();
        branch.UseOpenTelemetryPrometheusScrapingEndpoint(provider, static _ => true, null, null, null);
        scrape = branch.Build();
    }

    /// <summary>Null: it has not been scraped.</summary>
    public TimeSpan? ScrapeAge =>
        Volatile.Read(ref scrapedAt) is not 0 and var at ? TimeProvider.System.GetElapsedTime(at) : null;

    /// <summary>Answers in the text format, even to who would rather have OpenMetrics, which ends with a mark, and as
    /// it is, even to who takes it compressed: other metrics may be written after these.</summary>
    public Task AnswerAsync(HttpContext http)
    {
        // Divvy's own readers, such as the console, send no such header.
        if (http.Request.Headers.UserAgent.Count > 0)
            Volatile.Write(ref scrapedAt, TimeProvider.System.GetTimestamp());
        http.Request.Headers.Accept = "text/plain";
        http.Request.Headers.Remove("Accept-Encoding");
        return scrape(http);
    }

    public void Dispose() => provider.Dispose();
}
