using System.Text.Json.Nodes;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Packages.Tests.AppHosts;

/// <summary>samples/AppHost, with Aspire's real orchestrator and dashboard.</summary>
[Trait("Category", "Slow")]
public sealed class AppHostTests
{
    [InstalledFact("initdb")]
    public async Task Example_Run_AnswersAndShowsOneTraceThroughBothReplicas()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var stage = new Stage();
        var bank = FreePort.Probe();
        var (dashboard, port) = ($"http://{Stage.FreeAddress()}", FreePort.Probe());
        // Aspire builds the samples at its start, which would replace libraries that other tests are running.
        var noBuild = stage.Folder.File("NoBuild.targets");
        await File.WriteAllTextAsync(noBuild, """<Project><Target Name="Build" /><Target Name="Restore" /></Project>""");
        var host = stage.Start(Stage.Sample("AppHost"), [$"--GamePort={port}", $"--BankPort={bank}"], new()
        {
            ["CustomAfterMicrosoftCommonTargets"] = noBuild,
            ["Aspire__Dotnet__RestoreProjectsIndividually"] = "true",
            ["ConnectionStrings__postgres"] = postgres.Connection,
            // Data directories of releases need the default ports.
            ["Divvy__Node__Port"] = $"{FreePort.ProbeSeries()}",
            ["ASPNETCORE_URLS"] = dashboard,
            ["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = $"http://{Stage.FreeAddress()}",
            ["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true",
            ["ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS"] = "true",
            ["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = "true",
            ["ASPIRE_VERSION_CHECK_DISABLED"] = "true",
            ["DOTNET_ENVIRONMENT"] = "Development",
        });
        await stage.UntilOkAsync($"http://localhost:{port}/ready");

        var games = 0;
        await stage.UntilAsync("a trace with spans of two replicas, and one of the server", async () =>
        {
            using var answer = await stage.Http.PutAsync($"http://localhost:{port}/games/g{games++}", null);
            (await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync()).ShouldContain("\"turn\":1");
            var spans = Spans(await stage.Http.GetStringAsync($"{dashboard}/api/telemetry/traces")).ToList();
            return spans.Exists(span => span.Process.Contains("\"shards\""))
                && spans.Where(span => span.Name.StartsWith("PUT /games/")).GroupBy(span => span.Trace)
                    .Any(trace => trace.DistinctBy(span => span.Process).Count() == 2);
        });
        await stage.UntilOkAsync($"http://localhost:{bank}/accounts/ann");
        await stage.UntilAsync("three nodes that own shards", async () =>
            await postgres.AskAsync("SELECT count(DISTINCT writer) FROM divvy.fences") == "3");
        host.Terminate();
        await host.WaitForExitAsync(Stage.Patience);
    }

    private static IEnumerable<(string Process, string Trace, string Name)> Spans(string answer) =>
        from process in JsonNode.Parse(answer)!["data"]?["resourceSpans"]?.AsArray() ?? []
        from scope in process["scopeSpans"]!.AsArray()
        from span in scope["spans"]!.AsArray()
        select ($"{process["resource"]}", $"{span["traceId"]}", $"{span["name"]}");
}
