using System.Globalization;
using System.Text.RegularExpressions;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>Stands in for three failpoints of an etcd that was built without any: strace attaches to it and holds up
/// the system call nearest to each. That is not the same. Every other system call is slower meanwhile, a process has
/// one tracer and so one delay at a time, and a log segment that is begun later is not held up.</summary>
/// <param name="strace">The program.</param>
/// <param name="processId">The lab's etcd.</param>
/// <param name="folder">Its data.</param>
internal sealed partial class StraceFailpoints(string strace, int processId, string folder) : IAsyncDisposable
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(10);

    private static readonly SortedDictionary<string, (string Calls, string Folder, string Files)> places = new()
    {
        ["beforeCommit"] = ("fdatasync", "snap", "db"),
        // The end of the copy and not its beginning: the same locks are held.
        ["defragBeforeCopy"] = ("/^rename", "snap", "db"),
        ["walBeforeFdatasync"] = ("fdatasync", "wal", "*.wal"),
    };

    private readonly SemaphoreSlim turn = new(1);
    private Delay? active;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/", () => string.Concat(places.Keys.Select(name =>
            $"{name}={(active is { } delay && delay.Name == name ? delay.Terms : "")}\n")));
        routes.MapPut("/{name}", async (string name, HttpRequest request) =>
            await ChangeAsync(name, await ControlPort.BodyAsync(request)));
        routes.MapDelete("/{name}", (string name) => ChangeAsync(name, null));
    }

    /// <summary>Reads <c>sleep(100)</c> and <c>sleep("1s")</c>; null: it is neither.</summary>
    public static TimeSpan? SleepOf(string terms)
    {
        var parts = Sleep().Match(terms).Groups;
        var text = parts["ms"].Success ? $"{parts["ms"].Value}ms" : parts["text"].Value;
        return Duration.TryParse(text, out var duration, out _) ? duration.Value : null;
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref active, null) is not { Tracer: var tracer })
            return;
        await using (tracer)
            await tracer.StopAsync(patience);
    }

    private async Task<IResult> ChangeAsync(string name, string? terms)
    {
        if (!places.ContainsKey(name) || (terms is not null && SleepOf(terms) is null))
            return ControlPort.Refuse($"strace emulates only sleep(MS) at {string.Join(", ", places.Keys)}");
        await turn.WaitAsync();
        try
        {
            if (active is not null && active.Name != name)
                return ControlPort.Refuse($"strace holds one delay at a time: DELETE /{active.Name} first");
            await DisposeAsync();
            return terms is null ? Results.NoContent() : await AttachAsync(name, terms);
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task<IResult> AttachAsync(string name, string terms)
    {
        var place = places[name];
        var microseconds = (long)SleepOf(terms)!.Value.TotalMicroseconds;
        string[] arguments =
        [
            "-f", "-p", processId.ToString(CultureInfo.InvariantCulture), "-o", "/dev/null",
            "-e", $"trace={place.Calls}", "-e", $"inject={place.Calls}:delay_enter={microseconds}",
            .. Directory.GetFiles(Path.Combine(folder, "member", place.Folder), place.Files)
                .Select(file => $"-P{file}"),
        ];
        var attached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var tracer = ChildProcess.Start("strace", strace, arguments, onError: line =>
        {
            if (line.Contains(" attached", StringComparison.Ordinal))
                attached.TrySetResult();
        });
        if (await Task.WhenAny(attached.Task, tracer.Exited, Task.Delay(patience)) == attached.Task)
        {
            active = new Delay(name, terms, tracer);
            return Results.NoContent();
        }
        await tracer.DisposeAsync();
        return ControlPort.Refuse(
            $"strace could not attach to etcd, which requires permission to trace it: {tracer.Tail}",
            StatusCodes.Status500InternalServerError);
    }

    [GeneratedRegex("""\Asleep\(((?<ms>[0-9]+)|"(?<text>[^"]+)")\)\z""")]
    private static partial Regex Sleep();

    private sealed record Delay(string Name, string Terms, ChildProcess Tracer);
}
