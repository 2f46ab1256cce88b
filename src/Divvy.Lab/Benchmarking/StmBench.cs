using System.CommandLine;
using System.Security.Cryptography;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Benchmarking.Transactions;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench stm</c>.</summary>
internal static class StmBench
{
    private const int KeySize = 16;
    private const int TtlSeconds = 60;
    private const string NoLock = "stm";
    private const string ServerLock = "lock-rpc";

    private static readonly Dictionary<string, Isolation> isolations = new()
    {
        ["c"] = Isolation.ReadCommitted,
        ["r"] = Isolation.RepeatableReads,
        ["s"] = Isolation.Serializable,
        ["ss"] = Isolation.Snapshot,
    };

    public static Command Create(BenchRunner runner)
    {
        var isolation = TypedOption.Text(
            "--isolation", "r", "c|r|s|ss", "c: read committed. r: repeatable reads. s: serializable. ss: snapshot.")
            .AcceptOnlyFromAmong([.. isolations.Keys]);
        var keys = TypedOption.Number("--keys", 1, 1, int.MaxValue, "The number of distinct keys.");
        var perTransaction = TypedOption.Number("--keys-per-txn", 1, 0, 100_000, "Keys that a transaction reads.");
        var percent = TypedOption.Number(
            "--txn-wr-percent", 50, 0, 100, "The percentage of them it writes, rounded down.");
        var locker = TypedOption.Text(
            "--stm-locker", NoLock, "stm|lock-client|lock-rpc", "No lock, or one that clients or the server wait for.")
            .AcceptOnlyFromAmong(NoLock, "lock-client", ServerLock);
        var (valueSize, rate, total) = (LoadOptions.ValueSize(8), LoadOptions.Rate(), LoadOptions.Total("Commits."));
        var command = new Command("stm", "Optimistic transactions: read keys, write some, retry on a conflict.")
        {
            isolation, keys, perTransaction, percent, locker, valueSize, rate, total,
        };
        runner.Attach(command, parsed =>
        {
            var space = new KeySpace(KeySize, parsed.GetValue(keys), isSequential: false);
            var reads = parsed.GetValue(perTransaction);
            LoadOptions.RefuseIf(reads > space.Count, $"--keys-per-txn {reads} needs --keys {reads} or more.");
            var value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(parsed.GetValue(valueSize)));
            var transaction = new OptimisticTransaction(
                isolations[parsed.GetRequiredValue(isolation)], reads * parsed.GetValue(percent) / 100, _ => value);
            var (count, pace) = (parsed.GetValue(total), parsed.GetValue(rate));
            Func<CallChannel, long, Func<Task>, Task> hold =
                parsed.GetValue(locker) == ServerLock ? LeaseLock.ByServerAsync : LeaseLock.ByClientAsync;
            return async (session, stop) =>
            {
                if (parsed.GetValue(locker) == NoLock)
                    return [await session.LoadAsync("STM", (channel, _) => CommitAsync(channel), count, pace, stop)];
                CheckStreamLimit(session);
                await using var leases = await ClientLeases.GrantAsync(session, TtlSeconds, stop);
                await using var renewing = new Chore(
                    TimeSpan.FromSeconds(TtlSeconds / 3), leases.RenewAsync, runner.Warning("renewing leases"));
                return [await session.LoadAsync("STM", LockedAsync, count, pace, stop)];

                Task LockedAsync(CallChannel channel, int client) =>
                    hold(channel, leases[client], () => CommitAsync(channel));
            };

            Task CommitAsync(CallChannel channel) =>
                transaction.RunAsync(channel, [.. space.Draw(reads).Select(key => ByteString.CopyFrom(key))]);
        });
        return command;
    }

    /// <summary>If those who wait for the lock took all streams of a connection, its holder could not go on.</summary>
    private static void CheckStreamLimit(BenchSession session)
    {
        var limit = session.Slots.Min(slot => slot.Channel.MaxStreams);
        LoadOptions.RefuseIf(
            session.Settings.Clients > limit * session.Slots.Count,
            $"the server allows {limit} streams on a connection, and each client waits on one: raise --conns");
    }
}
