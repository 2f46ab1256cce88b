using System.CommandLine;
using System.Diagnostics;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Consensus.Mvcc;
using Divvy.Lab.Benchmarking.Http2;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Reports;
using Divvy.Rpc;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench mvcc put</c>: the embedded store's keys and revisions alone, in this process.</summary>
internal static class MvccBench
{
    private const string NoBatches = "this store has no backend file that it commits to in batches";
    private const string NoProfiles = "it requests a Go profile; run the command under dotnet-trace";

    private static readonly string[] aboutTheReport = ["--precise", "--sample", "--output", "--report-perfdash"];

    public static Command Create(BenchRunner runner, BenchOptions others)
    {
        var total = TypedOption.Number("--total", 100, 1, int.MaxValue, "Puts, or transactions.");
        var keySize = TypedOption.Number("--key-size", 64, 1, 64 << 10, "Bytes per key, random.");
        var valueSize = TypedOption.Number("--value-size", 64, 0, 64 << 20, "Bytes per value, random.");
        var inTransactions = TypedOption.Flag("--txn", "Put in transactions.");
        var operations = TypedOption.Number("--txn-ops", 1, 1, 100_000, "Puts in a transaction.");
        var put = new Command("put", "Put random keys.")
        {
            total, keySize, valueSize, inTransactions, operations,
            Refused("--batch-interval", NoBatches), Refused("--batch-limit", NoBatches),
            Refused("--cpuprofile", NoProfiles), Refused("--memprofile", NoProfiles),
        };
        put.SetAction((parsed, cancellationToken) =>
        {
            var stray = others.Given(parsed).Except(aboutTheReport).FirstOrDefault();
            LoadOptions.RefuseIf(stray is not null, $"{stray} does not apply to mvcc, which runs without a server.");
            var (isTransaction, puts) = (parsed.GetValue(inTransactions), parsed.GetValue(operations));
            LoadOptions.RefuseIf(puts > 1 && !isTransaction, "--txn-ops needs --txn.");
            var settings = others.Read(parsed, runner.Console);
            var (key, value) = (parsed.GetValue(keySize), parsed.GetValue(valueSize));
            using var stop = new StopSignal(isSupervised: false, cancellationToken);
            var commands = Enumerable.Range(0, parsed.GetValue(total))
                .TakeWhile(_ => !stop.Token.IsCancellationRequested)
                .Select(_ => isTransaction ? new TxnOperation([], [.. Puts()], []) : Puts().First());
            return Task.FromResult((int)runner.Print("mvcc-put", settings, [Run(commands, settings.KeepsSeconds)]));

            IEnumerable<MvccOperation> Puts() =>
                Enumerable.Range(0, puts).Select(_ => new PutOperation(Octets(key), Octets(value)));
        });
        return new Command("mvcc", "The embedded store's MVCC in this process, without network, log and disk.") { put };
    }

    private static BenchResult Run(IEnumerable<MvccCommand> commands, bool keepsSeconds)
    {
        var store = new MvccStore(new MvccOptions());
        var recorder = new LatencyRecorder(keepsSeconds, TimeProvider.System);
        var (cpu, started) = (Environment.CpuUsage.TotalTime, Stopwatch.GetTimestamp());
        foreach (var command in commands)
        {
            var began = Stopwatch.GetTimestamp();
            var outcome = store.Apply(store.AppliedIndex + 1, command).Outcome;
            var status = outcome == MvccOutcome.Ok ? CallStatus.Ok : new(RpcStatusCode.InvalidArgument, $"{outcome}");
            recorder.Record(began, Stopwatch.GetTimestamp(), status);
        }
        return new BenchResult(
            "Put", recorder.Summarize(Stopwatch.GetElapsedTime(started)), Environment.CpuUsage.TotalTime - cpu);
    }

    private static byte[] Octets(int count)
    {
        var octets = new byte[count];
        Random.Shared.NextBytes(octets);
        return octets;
    }

    /// <summary>A flag of etcd's tool that can mean nothing here.</summary>
    private static Option<string?> Refused(string name, string why)
    {
        var option = new Option<string?>(name) { Description = $"Not supported: {why}.", Hidden = true };
        option.Validators.Add(result => result.AddError($"{name} is not supported: {why}."));
        return option;
    }
}
