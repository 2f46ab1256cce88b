using System.CommandLine;
using System.Security.Cryptography;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Options;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench txn-mixed</c>.</summary>
internal static class TxnMixedBench
{
    public static Command Create(BenchRunner runner)
    {
        var key = new Argument<string?>("KEY")
        {
            Description = "Where reads start. Default: the first key.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var end = TypedOption.Text("--end-key", "KEY", "Where reads end. Default: the last key.");
        var keySize = LoadOptions.KeySize(8);
        var valueSize = LoadOptions.ValueSize(8);
        var rate = LoadOptions.Rate();
        var total = LoadOptions.Total("Transactions of both kinds.");
        var keySpace = LoadOptions.KeySpaceSize();
        var limit = LoadOptions.Limit(1000);
        var consistency = LoadOptions.Consistency();
        var ratio = RealOption.Create("--rw-ratio", 1, 1_000_000, "Reads for each write.");
        var command = new Command("txn-mixed", "Transactions that read a range or put a key, with a report for each.")
        {
            key, end, keySize, valueSize, rate, total, keySpace, limit, consistency, ratio,
        };
        runner.Attach(command, parsed =>
        {
            var keys = CommandException.Checked(() => new KeySpace(
                parsed.GetValue(keySize), parsed.GetValue(keySpace), isSequential: true));
            var value = RandomNumberGenerator.GetBytes(parsed.GetValue(valueSize));
            var range = new RangeRequest
            {
                Key = Bound(parsed.GetValue(key)),
                RangeEnd = Bound(parsed.GetValue(end)),
                Limit = parsed.GetValue(limit),
                Serializable = parsed.GetValue(consistency) == LoadOptions.Serializable,
            };
            var read = new TxnRequest { Success = { new RequestOp { RequestRange = range } } }.ToByteArray();
            var mix = new ReadWriteMix(parsed.GetValue(ratio));
            var operation = new LoadOperation(
                EtcdMethods.Txn.Path, _ => new MixedMessage(mix, read, new TxnPutMessage(keys, value, 1)));
            return (session, stop) => session.LoadAsync(
                ["Read", "Write"],
                index => mix.IsRead(index) ? 0 : 1,
                (run, number) => new CallClient(run, session.SlotOf(number), operation, number),
                parsed.GetValue(total),
                parsed.GetValue(rate),
                stop);
        });
        return command;
    }

    private static ByteString Bound(string? key) => ByteString.CopyFromUtf8(string.IsNullOrEmpty(key) ? "\0" : key);
}
