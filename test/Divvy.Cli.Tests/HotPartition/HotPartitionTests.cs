using System.Net;
using System.Text;
using System.Text.Json;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.HotPartition;

/// <summary>The lab as people use it: processes, ports and curl.</summary>
public sealed class HotPartitionTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Up_AskedAsTheRunbookAsks_AnswersAndEndsWithZero()
    {
        var (gateway, shards, server) = (FreePort.Probe(), FreePort.ProbeSeries(), FreePort.Probe());
        await using var up = DivvyProcess.Start(
            "lab", "hot-partition", "up", "--port", $"{gateway}", "--shard-port", $"{shards}",
            "--listen-port", $"{FreePort.Probe()}", "--http-port", $"{server}",
            "--prometheus-port", "0", "--trace-port", "0");
        await up.WaitForLineAsync(line => line.Contains("The hot-partition lab is up"), "the lab is up");
        using var http = new HttpClient();

        // As curl -d sends it: without a content type for JSON, and to any shard.
        var stored = await PostAsync($"http://127.0.0.1:{shards}/data", """{"key":"käse/1","value":{"kind":"brie"}}""");
        stored.Status.ShouldBe(HttpStatusCode.OK);
        stored.Body.GetProperty("status").GetString().ShouldBe("stored");
        var wrong = await PostAsync($"http://127.0.0.1:{shards}/data/a", """{"key":"b","value":1}""");
        wrong.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
        wrong.Body.GetProperty("detail").GetString().ShouldStartWith("The path has 'a' and the body 'b'.");

        // What the lab that this one follows forgets: a reset is about the counts.
        for (var shard = 0; shard < 4; shard++)
            await PostAsync($"http://127.0.0.1:{shards + shard}/admin/reset", "");
        var read = await GetAsync($"http://127.0.0.1:{gateway}/data/k%C3%A4se%2F1");
        read.GetProperty("value").GetProperty("kind").GetString().ShouldBe("brie");
        var shardId = read.GetProperty("shard_id").GetInt32();
        shardId.ShouldBe(stored.Body.GetProperty("shard_id").GetInt32());
        (await GetAsync($"http://127.0.0.1:{shards + shardId}/stats")).GetProperty("total_accesses").GetInt64().ShouldBe(1);

        await using var load = DivvyProcess.Start(
            "load", "--profile", "Uniform", "--target", $"localhost:{gateway}", "--rate", "100", "--duration", "1s", "-o", "json");
        // Its exit code also judges the latency, which is the machine's as well.
        await load.WaitForExitAsync();
        load.Lines.ShouldContain(line => line.Contains("\"total_requests\": 100"));
        load.Lines.ShouldContain(line => line.Contains("\"error_rate\": 0,"));

        // A shard that moves takes its values along.
        await using var drain = DivvyProcess.Start(
            "drain", $"shard-{shardId}", "-n", "data", "--server", $"127.0.0.1:{server}");
        (await drain.WaitForExitAsync()).ShouldBe(0, drain.Tail());
        var (owner, moved) = ($"shard-{shardId}", read);
        for (var asked = 0; asked < 1_000 && owner == $"shard-{shardId}"; asked++)
            (owner, moved) = await AskAsync($"http://127.0.0.1:{shards}/data/k%C3%A4se%2F1");
        owner.ShouldNotBe($"shard-{shardId}");
        moved.GetProperty("value").GetProperty("kind").GetString().ShouldBe("brie");

        up.Terminate();
        (await up.WaitForExitAsync()).ShouldBe(0, up.Tail());

        async Task<(string Owner, JsonElement Body)> AskAsync(string target)
        {
            using var answer = await http.GetAsync(target);
            return (
                answer.Headers.GetValues("Divvy-Instance").Single(),
                JsonSerializer.Deserialize<JsonElement>(await answer.Content.ReadAsStringAsync()));
        }

        async Task<(HttpStatusCode Status, JsonElement Body)> PostAsync(string target, string body)
        {
            using var content = new StringContent(body, Encoding.UTF8, "application/x-www-form-urlencoded");
            using var answer = await http.PostAsync(target, content);
            return (answer.StatusCode, JsonSerializer.Deserialize<JsonElement>(await answer.Content.ReadAsStringAsync()));
        }

        async Task<JsonElement> GetAsync(string target) =>
            JsonSerializer.Deserialize<JsonElement>(await http.GetStringAsync(target));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Up_BesideTheUsersOwnViewer_StartsAndSaysWhereTracesGo()
    {
        using var viewer = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        viewer.Start();
        var (taken, collector) = ($"{((IPEndPoint)viewer.LocalEndpoint).Port}", $"http://127.0.0.1:{FreePort.Probe()}");

        await using var up = DivvyProcess.Start(
            new Dictionary<string, string?> { ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector },
            "lab", "hot-partition", "up", "--port", $"{FreePort.Probe()}", "--shard-port", $"{FreePort.ProbeSeries()}",
            "--listen-port", $"{FreePort.Probe()}", "--http-port", $"{FreePort.Probe()}",
            "--prometheus-port", "0", "--trace-port", taken, "--otlp-port", taken);

        await up.WaitForLineAsync(line => line.Contains($"sent to {collector}"), "where traces go");
        up.Terminate();
        (await up.WaitForExitAsync()).ShouldBe(0);
    }

    [Fact]
    public async Task Up_APortIsTaken_SaysWhichAndWhatToDo()
    {
        using var listener = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        await using var up = DivvyProcess.Start("lab", "hot-partition", "up", "--port", $"{port}");
        (await up.WaitForExitAsync()).ShouldBe(5);
        up.Lines.ShouldContain(line => line.Contains($"port {port} is taken") && line.Contains("--port"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Run_PartsThatNeedNoLoad_PassAndLeaveAReport()
    {
        using var folder = new TempDirectory();
        await using var run = DivvyProcess.Start(
            "lab", "hot-partition", "run", "--only", "mapping,comparison,traces", "--report", folder.Path,
            "--prometheus-port", "0");
        (await run.WaitForExitAsync(TimeSpan.FromMinutes(3))).ShouldBe(0, run.Tail());
        File.ReadAllText(Path.Combine(folder.Path, "report.md")).ShouldContain("# Hot partitions: pass");
        File.ReadAllText(Path.Combine(folder.Path, "report.html")).ShouldContain("<svg");
    }
}
