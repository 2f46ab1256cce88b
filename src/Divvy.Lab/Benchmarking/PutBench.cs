using System.CommandLine;
using System.Security.Cryptography;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Reports;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Options;
using Divvy.Rpc;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench put</c>.</summary>
internal static class PutBench
{
    public static Command Create(BenchRunner runner)
    {
        var keySize = LoadOptions.KeySize(8);
        var valueSize = LoadOptions.ValueSize(8);
        var rate = LoadOptions.Rate();
        var total = LoadOptions.Total();
        var keySpace = LoadOptions.KeySpaceSize();
        var sequential = LoadOptions.SequentialKeys();
        var prefix = TypedOption.Text("--prefix", "TEXT", "The prefix of every key.");
        var compactEvery = GoDuration.Option(
            "--compact-interval", default, "Compact this often. Default: never.");
        var delta = TypedOption.Number(
            "--compact-index-delta", 1000, 0, int.MaxValue, "Revisions to keep when compacting.");
        var check = TypedOption.Flag(
            "--check-hashkv", "Compare the hashes of all endpoints after the load; exit code 1 if they differ.");
        var command = new Command("put", "Put keys.")
        {
            keySize, valueSize, rate, total, keySpace, sequential, prefix, compactEvery, delta, check,
        };
        runner.Attach(command, parsed =>
        {
            var keys = CommandException.Checked(() => new KeySpace(
                parsed.GetValue(keySize), parsed.GetValue(keySpace), parsed.GetValue(sequential)));
            var value = RandomNumberGenerator.GetBytes(parsed.GetValue(valueSize));
            var operation = new LoadOperation(
                EtcdMethods.Put.Path, _ => new PutMessage(keys, value, parsed.GetValue(prefix) ?? ""));
            return async (session, stop) =>
            {
                var compactor = new Compactor(session, parsed.GetValue(delta));
                var interval = parsed.GetValue(compactEvery).Value;
                BenchResult result;
                await using (new Chore(interval, compactor.CompactAsync, runner.Warning("compacting")))
                {
                    result = await session.LoadAsync(
                        "Put", operation, parsed.GetValue(total), parsed.GetValue(rate), stop);
                }
                if (parsed.GetValue(check))
                    await HashCheck.RunAsync(session, runner.Console, stop);
                return [result];
            };
        });
        return command;
    }
}
