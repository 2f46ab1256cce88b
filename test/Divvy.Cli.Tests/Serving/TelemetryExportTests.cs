using System.Collections.Concurrent;
using System.Text;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Cli.Tests.Serving;

public sealed class TelemetryExportTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Server_CollectorInTheEnvironment_GetsMetricsTracesAndLogs()
    {
        var received = new ConcurrentDictionary<string, string>();
        await using var collector = await StartCollectorAsync(received);
        var http = $"127.0.0.1:{FreePort.Probe()}";
        await using var server = ChildProcess.Start(
            Path.Combine(AppContext.BaseDirectory, "divvy"),
            ["server", "--listen", $"127.0.0.1:{FreePort.Probe()}", "--http", http, "--namespace", "default"],
            new Dictionary<string, string?>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Urls.First(),
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_SERVICE_NAME"] = "the-servers",
            });
        await server.WaitForLineAsync(line => line.Contains("Server is ready"), "the server is ready");
        using (var client = new HttpClient())
            await client.GetStringAsync(new Uri($"http://{http}/api/v1/namespaces"));

        server.Terminate();

        (await server.WaitForExitAsync()).ShouldBe(0, server.Tail());
        received["/v1/metrics"].ShouldContain("divvy.plan.duration");
        received["/v1/traces"].ShouldContain("/api/v1/namespaces");
        received["/v1/logs"].ShouldContain("Server is ready");
        received.Values.ShouldAllBe(text => text.Contains("the-servers"));
    }

    private static async Task<WebApplication> StartCollectorAsync(ConcurrentDictionary<string, string> received)
    {
        var builder = TestApplication.CreateBuilder();
        var app = builder.Build();
        app.MapPost("/v1/{signal}", async (HttpContext http) =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            var text = Encoding.Latin1.GetString(body.ToArray());
            received.AddOrUpdate(http.Request.Path, text, (_, before) => before + text);
        });
        await app.StartAsync();
        return app;
    }
}
