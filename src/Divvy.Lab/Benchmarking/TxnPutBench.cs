using System.CommandLine;
using System.Security.Cryptography;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Rpc;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench txn-put</c>.</summary>
internal static class TxnPutBench
{
    /// <summary>Servers take 128 by default; <c>--max-txn-ops</c> of etcd raises it.</summary>
    private const int MostOperations = 100_000;

    public static Command Create(BenchRunner runner)
    {
        var keySize = LoadOptions.KeySize(8);
        var valueSize = LoadOptions.ValueSize(8);
        var operations = TypedOption.Number("--txn-ops", 1, 1, MostOperations, "Puts in a transaction.");
        var rate = LoadOptions.Rate();
        var total = LoadOptions.Total("Transactions.");
        var keySpace = LoadOptions.KeySpaceSize();
        var command = new Command("txn-put", "Put keys in transactions without a condition.")
        {
            keySize, valueSize, operations, rate, total, keySpace,
        };
        runner.Attach(command, parsed =>
        {
            var keys = CommandException.Checked(() => new KeySpace(
                parsed.GetValue(keySize), parsed.GetValue(keySpace), isSequential: true));
            var value = RandomNumberGenerator.GetBytes(parsed.GetValue(valueSize));
            TxnPutMessage Message(int client) => new(keys, value, parsed.GetValue(operations));
            CommandException.Checked(() => Message(0));
            var operation = new LoadOperation(EtcdMethods.Txn.Path, Message);
            return async (session, stop) =>
                [await session.LoadAsync("Txn", operation, parsed.GetValue(total), parsed.GetValue(rate), stop)];
        });
        return command;
    }
}
