using System.Text;
using Divvy.Cli.Values;
using Divvy.Commands.Output;
using Divvy.TestKit;
using Divvy.TestKit.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Cli.Tests.Values;

/// <summary>The commands against servers that fail, and against none.</summary>
public sealed class TransferRunTests
{
    private readonly CapturedConsole console = new();

    [Fact]
    public async Task Export_WhileTheServerFails_ContinuesAtItsCursor()
    {
        using var folder = new TempDirectory();
        var requests = 0;
        await using var server = await FakeServer.StartAsync(http => Interlocked.Increment(ref requests) switch
        {
            // The first two ask for the namespace and the version of its values.
            3 => http.Response.WriteAsync("""{"values":[{"key":"a","bytes":"MQ=="}],"next":"8000000000000000"}"""),
            4 => Results.Problem("shard 1 has no owner", statusCode: 503).ExecuteAsync(http),
            5 => Task.Run(http.Abort),
            _ => http.Response.WriteAsync("""{"values":[{"key":"b","bytes":"Mg=="}]}"""),
        });

        (await console.RunAsync("values", "export", folder.File("out"), "--server", $"{server.Address}")).ShouldBe(ExitCode.Ok, console.Error);

        (await File.ReadAllTextAsync(folder.File("out"))).ShouldBe(
            "{\"export\":\"begin\"}\n{\"key\":\"a\",\"value\":1}\n{\"key\":\"b\",\"value\":2}\n{\"export\":\"end\",\"values\":2}\n");
        server.Requests.Skip(3).Distinct().ShouldBe(
        [
            "GET /api/v1/namespaces/default/values/export?from=8000000000000000",
            "GET /api/v1/namespaces/default/values/shapes?",
            "GET /api/v1/namespaces/default/values/version?",
        ]);
        console.Error.ShouldContain("Retrying: shard 1 has no owner");
        if (!OperatingSystem.IsWindows())
            File.GetUnixFileMode(folder.File("out")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [Theory]
    [InlineData("export - --timeout 1ms", 503, "no owner", 3, "divvy: no owner")]
    [InlineData("get k", 404, "GET /x is not part of the API: see /openapi/v1.json", 1, "older version")]
    [InlineData("set k ann", 500, "", 2, "not JSON")]
    [InlineData("set k", 500, "", 2, "either VALUE or --file")]
    [InlineData("set k 1 --expires-in 0s", 500, "", 2, "must be positive")]
    [InlineData("import missing.jsonl", 500, "", 4, "cannot read missing.jsonl")]
    [InlineData("import .", 500, "", 1, "it is a directory")]
    [InlineData("export missing/out.jsonl", 500, "", 1, "cannot write missing/out.jsonl")]
    public async Task Command_ThatCannotSucceed_NamesTheCause(string line, int status, string detail, int code, string expected)
    {
        await using var server = await FakeServer.StartAsync(http => http.Request.Path.Value!.Contains("/values")
            ? Results.Problem(detail, statusCode: status).ExecuteAsync(http)
            : http.Response.WriteAsync("{}"));

        (await console.With("DIVVY_SERVER", $"{server.Address}").RunAsync($"values {line}".Split(' '))).ShouldBe((ExitCode)code, console.Error);

        console.Error.ShouldContain(expected);
    }

    [Theory]
    [InlineData(false, "Imported 2,000 values (50%), 400/s\n")]
    [InlineData(true, "\rImported 2,000 values (50%), 400/s\rImported 2,001 values, 334/s      \n")]
    public void Progress_OnALongRun_IsReportedAtIntervals(bool isTerminal, string expected)
    {
        var (time, error) = (new ManualTimeProvider(), new StringWriter { NewLine = "\n" });
        using (var run = new TransferRun(new(TextWriter.Null, error, false, _ => null, isTerminal), "Imported", default, time))
        {
            run.Advance(1_000, 0.25);
            time.Advance(TimeSpan.FromSeconds(5));
            run.Advance(1_000, 0.5);
            time.Advance(TimeSpan.FromSeconds(1));
            run.Advance(1, null);
        }

        error.ToString().ShouldBe(expected);
    }

    [Fact]
    public void NeedsAscii_ForACodePage_IsTrue()
    {
        ValueLine.NeedsAscii(new StreamWriter(Stream.Null, Encoding.Latin1)).ShouldBeTrue();
        ValueLine.NeedsAscii(new StreamWriter(Stream.Null)).ShouldBeFalse();
    }
}
