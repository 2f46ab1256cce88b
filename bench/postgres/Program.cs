// Long runs of ShardStore on a real PostgreSQL, with a server and three instances as processes. From the repository's root:
//   dotnet run -c Release --project bench/postgres -- faults [ROUNDS]        kills, pauses, splits, merges, restarts, failovers
//   dotnet run -c Release --project bench/postgres -- scale [KEYS [SECONDS]] memory, moves and a takeover with many keys
//   dotnet run -c Release --project bench/postgres -- recovery               the server's store is restored, and lost
//   dotnet run -c Release --project bench/postgres -- bank [ROUNDS]          entities' transfers, timers and events through the faults
//   dotnet run -c Release --project bench/postgres -- bank-embedded [ROUNDS] the same on the server's store
//   dotnet run -c Release --project bench/postgres -- nodes [ROUNDS]         nodes with only a connection string are replaced
//   dotnet run -c Release --project bench/postgres -- silent [SECONDS]       their primary goes silent, and its standby is promoted
//   dotnet run -c Release --project bench/postgres -- back [ROUNDS]          lossy failovers, restores and changes of the engine
//   dotnet run -c Release --project bench/postgres -- grow [KILLS]           three nodes grow from 20 to 200 shards under load; 0: no kill
//   dotnet run -c Release --project bench/postgres -- grow-embedded [KILLS]  the same on their own store
//   dotnet run -c Release --project bench/postgres -- starved                the lease of a node whose thread pool is blocked
// DIVVY names the divvy command (./divvy). The exit code is 1 if a check fails.
using Divvy.PostgresBench;
using Divvy.PostgresBench.GoingBack;

return args switch
{
    ["instance", .. var rest] => await Instance.RunAsync(rest),
    ["node", .. var rest] => await DisklessNode.RunAsync(rest),
    ["billing", .. var rest] => await BillingNode.RunAsync(rest),
    ["back", ..] => await GoingBackRun.RunAsync(Number(1, 30)),
    ["nodes", ..] => await DisklessRun.RunAsync(Number(1, 50)),
    ["silent", ..] => await SilentPrimaryRun.RunAsync(Number(1, 5)),
    ["faults", ..] => await FaultRun.RunAsync(Number(1, 100)),
    ["scale", ..] => await ScaleRun.RunAsync(Number(1, 10_000_000), Number(2, 600)),
    ["bank" or "bank-embedded", ..] => await BankRun.RunAsync(Number(1, 100), hasDatabase: args[0] == "bank"),
    ["bank-node", .. var rest] => await BankNode.RunAsync(rest),
    ["grow" or "grow-embedded", ..] => await GrowthRun.RunAsync(kills: Number(1, 1) > 0, hasDatabase: args[0] == "grow"),
    ["starved"] => await StarvedRun.RunAsync(),
    ["recovery"] => await RecoveryRun.RunAsync(),
    _ => throw new ArgumentException("Name a run: faults, scale, recovery, nodes, silent, back, grow, grow-embedded, starved, bank or bank-embedded."),
};

int Number(int at, int otherwise) => args.Length > at ? int.Parse(args[at]) : otherwise;
