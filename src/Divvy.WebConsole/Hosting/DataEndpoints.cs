using System.Globalization;
using System.Text;
using Divvy.Access;
using Divvy.Access.Roles;
using Divvy.Access.Text;
using Divvy.Coordination.Admin;
using Divvy.WebConsole.Boards;
using Microsoft.AspNetCore.Http;

namespace Divvy.WebConsole.Hosting;

/// <summary>What browsers fetch beside the pages: the cells of the map, and tables as CSV.</summary>
internal sealed class DataEndpoints(ClusterBoard board)
{
    public async Task ServeAsync(HttpContext http)
    {
        var (caller, name) = (AccessDoor.CallerOf(http)!, $"{http.Request.RouteValues["name"]}");
        try
        {
            if (name == "map.json")
            {
                var digest = await board.Open(caller, http.Request.Query["ns"]).Shards.GetAsync();
                await Results.Bytes(digest.Map.Json, "application/json").ExecuteAsync(http);
                return;
            }
            var (head, rows) = await TableAsync(caller, name, http.Request.Query, http.RequestAborted);
            http.Response.ContentType = "text/csv; charset=utf-8";
            http.Response.Headers.ContentDisposition = $"attachment; filename={name}";
            // With the mark of the encoding, without which Excel guesses another.
            await using var writer = new StreamWriter(http.Response.Body, Encoding.UTF8, 32 << 10, leaveOpen: true);
            foreach (var line in rows.Select(row => string.Join(',', row.Select(FieldOf))).Prepend(head))
                await writer.WriteAsync($"{line}\r\n".AsMemory(), http.RequestAborted);
        }
        catch (Exception failure) when (!http.Response.HasStarted && Failures.Describe(failure) is var (status, text))
        {
            await Results.Problem(text, statusCode: status).ExecuteAsync(http);
        }
    }

    private async Task<(string Head, IEnumerable<object?[]> Rows)> TableAsync(
        Caller caller, string name, IQueryCollection query, CancellationToken cancellationToken)
    {
        if (name == "audit.csv")
        {
            caller.Demand(AdminRules.ReadAudit, null);
            var audit = board.Services.Audit;
            return ("time,user,address,server,namespace,verb,detail,outcome",
                from one in await audit.ReadAsync(caller, null, audit.Kept, cancellationToken)
                select Row(
                    one.Time, one.User, one.Address, one.Server, one.Namespace, one.Verb, one.Detail, one.Outcome));
        }
        var space = board.Open(caller, query["ns"]);
        var filter = new MoveFilter(query["shard"], query["instance"], query["text"], query["steps"] == "all");
        return name switch
        {
            "shards.csv" => ("shard,range,owner,phase,generation,pin,requests_per_second,reason",
                from cell in (await space.Shards.GetAsync()).Cells
                let one = cell.Record
                select Row(
                    one.Shard, one.Range, one.Owner?.Instance, ShardCell.Phases[cell.Phase], one.Generation.Value,
                    one.Pin, cell.Demand.Requests, one.Reason)),
            "instances.csv" => ("instance,zone,status,health,shards,requests_per_second,request_ms,trouble",
                from one in (await space.Shards.GetAsync()).Instances
                select Row(
                    one.Id, one.Live?.Record.Zone, one.Status, one.HealthWord, one.Shards, one.Demand.Requests,
                    one.RequestMs, one.Error)),
            "moves.csv" => ("time,shard,kind,from,to,generation,reason",
                from one in (await space.Events.GetAsync()).Where(filter.Matches).Where(MoveFilter.Until(query["at"]))
                select Row(one.Time, one.Shard, one.Kind, one.From, one.To, one.Generation, one.Reason)),
            "hot-keys.csv" => ("key,shard,per_second,mitigation,predicted_load,measured_load,reason",
                from one in (await space.Reports.GetAsync()).HotKeys
                select Row(
                    one.Key, one.Shard, one.PerSecond, one.Mitigation, one.PredictedLoad, one.MeasuredLoad,
                    one.Reason)),
            _ => throw AdminException.NotFound("there is no such table"),
        };
    }

    private static object?[] Row(params object?[] fields) => fields;

    private static string FieldOf(object? value) => value switch
    {
        null => "",
        DateTimeOffset time => time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
        int or long or double => ((IFormattable)value).ToString("0.###", CultureInfo.InvariantCulture),
        _ => SafeText.CsvField($"{value}"),
    };
}
