using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Reports;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Benchmarking.Watching;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench watch-get</c>: what watchers that begin in the past cost a reader.</summary>
internal static class WatchGetBench
{
    private static readonly ByteString watched = ByteString.CopyFromUtf8("watchkey");

    public static Command Create(BenchRunner runner)
    {
        var watchers = TypedOption.Number("--watchers", 10_000, 1, 1_000_000, "Watchers on all streams together.");
        var streams = TypedOption.Number("--streams", 1, 1, 100_000, "Watch streams.");
        var events = TypedOption.Number("--events", 8, 1, 1_000_000, "Events that each watcher is behind.");
        var command = new Command("watch-get", "Serializable reads of one client while watchers catch up.")
        {
            watchers, streams, events,
        };
        runner.Attach(command, parsed => async (session, stop) =>
        [
            await RunAsync(session, parsed.GetValue(watchers), parsed.GetValue(streams), parsed.GetValue(events), stop),
        ]);
        return command;
    }

    private static async Task<BenchResult> RunAsync(
        BenchSession session, int watchers, int streams, int events, CancellationToken stop)
    {
        var watcher = new WatchCreateRequest { Key = watched };
        for (var number = 0; number < events; number++)
        {
            var put = new PutRequest { Key = watched, Value = ByteString.CopyFromUtf8($"{number}") };
            var answer = await UnaryCall.MakeAsync(session.Any, EtcdMethods.Put, put, stop);
            if (number == 0)
                watcher.StartRevision = answer.Header.Revision;
        }

        // On the watchers' connection the reads would wait behind their events, and not for the store.
        await using var reader = await BenchSession.OpenAsync(
            session.Settings with { Connections = 1, Clients = 1, Progress = null, User = null }, stop);
        var get = new RangeRequest { Key = ByteString.CopyFromUtf8("abc"), Serializable = true }.ToByteArray();
        using var caughtUp = new CancellationTokenSource();
        var reading = reader.LoadAsync(
            "Get during watch", new LoadOperation(EtcdMethods.Range.Path, _ => new FixedMessage(get)), long.MaxValue,
            rate: 0, caughtUp.Token);
        try
        {
            await Task.WhenAll(Enumerable.Range(0, Math.Min(streams, watchers)).Select(stream => CountedWatch.RunAsync(
                session.SlotOf(stream).Channel, watcher, (watchers + streams - 1 - stream) / streams, events, stop)));
        }
        catch (OperationCanceledException)
        {
            // Ended early, with the report so far.
        }
        finally
        {
            await caughtUp.CancelAsync();
        }
        return await reading;
    }
}
