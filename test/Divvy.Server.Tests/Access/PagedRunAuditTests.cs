using Divvy.Access;
using Divvy.Coordination.Admin;
using Microsoft.AspNetCore.Http;

namespace Divvy.Server.Tests.Access;

public sealed class PagedRunAuditTests
{
    [Fact]
    public async Task Pages_OfALongRun_AreRecordedFirstOnceAMinuteAndOnFailure()
    {
        using var bench = new DoorBench();
        var door = new AccessDoor(bench.Door.Control, bench.Door.Audit) { RuleOfPath = (_, _) => AdminRules.ExportValues };

        // A caller cannot avoid the log by claiming to continue.
        await AskAsync("?from=1");
        await AskAsync("?from=2");
        await AskAsync("");
        bench.Time.Advance(TimeSpan.FromSeconds(59));
        await AskAsync("?from=3");
        await AskAsync("?from=4", status: 503);
        bench.Time.Advance(TimeSpan.FromSeconds(1));
        await AskAsync("?from=5");

        bench.Log.Details.Where(line => line.Contains("values export")).Select(line => line.Split("values export")[1].Trim())
            .ShouldBe(["from=1: done", ": done", "from=4: failed", "from=5: done"]);

        Task AskAsync(string query, int status = 200)
        {
            var request = bench.Request();
            request.Request.QueryString = new QueryString(query);
            return door.InvokeAsync(request, http =>
            {
                http.Response.StatusCode = status;
                return Task.CompletedTask;
            });
        }
    }
}
