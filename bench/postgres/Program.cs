// The runs that suite.py describes, and the processes that they start.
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
