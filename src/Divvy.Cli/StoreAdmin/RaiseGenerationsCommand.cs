using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Layout;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store raise-generations</c>: does to a running store, or any etcd, what <c>restore</c> does to a
/// backup (R21 of docs/design/handoff.md).</summary>
internal static class RaiseGenerationsCommand
{
    /// <summary>Leaves generations room to grow.</summary>
    private const long MaxAbove = long.MaxValue / 2;

    public static Command Create(StoreVerb verb)
    {
        var prefix = TypedOption.Text("--prefix", "", "PREFIX", "The servers' --prefix.");
        var above = new Option<long>("--above")
        {
            Description = "Also exceed this generation, in case a clock is or was wrong.",
            HelpName = "N",
        };
        var pauses = TypedOption.Flag(
            "--pause", "Have the timers, messages and effects of entities wait for 'divvy ns resume'.");
        return verb.Running(
            "raise-generations",
            "End all sessions and raise all generations above any issued before: after the store was lost, or restored"
                + " with etcd's tools. No shard is served for one session TTL, and at least 12 seconds.",
            [prefix, above, pauses],
            async (call, cancel) =>
            {
                var layout = new StoreLayout(call.Parsed.GetValue(prefix) ?? "");
                if (layout.Prefix is [not '/', ..])
                    throw new CommandException(ExitCode.Usage, "--prefix must begin with '/'.");
                if (call.Parsed.GetValue(above) is < 0 or > MaxAbove)
                    throw new CommandException(ExitCode.Usage, $"--above must be from 0 to {MaxAbove}.");
                var paused = call.Parsed.GetValue(pauses) ? await PauseAsync(call.Client, layout, cancel) : [];
                var (spaces, sessions) = await RunAsync(call.Client, layout, call.Parsed.GetValue(above), cancel);
                call.Say(
                    new { Namespaces = spaces, Sessions = sessions },
                    $"Marked the store as restored. Namespaces: {spaces}; sessions ended: {sessions}. The servers raise"
                        + " the generations and accept sessions again after the longest session TTL plus 2 s, and"
                        + " after at least 12 s.");
                if (spaces == 0)
                {
                    call.Note("No namespace was found, so none is paused. Unless the store is empty, run this again"
                        + " with the servers' --prefix, or without one if they have none.");
                }

                call.Note(paused.Select(space => $"{space} is paused until you run 'divvy ns resume {space}'."
                    + $" 'divvy entities pending -n {space}' shows the work that will run."));
                return ExitCode.Ok;
            });
    }

    /// <summary>Pauses every namespace, and returns their names.</summary>
    private static async Task<List<string>> PauseAsync(StoreClient store, StoreLayout layout, CancellationToken cancel)
    {
        var (first, end) = Under(layout.NamespacePrefix);
        var spaces = await store.AnyAsync(EtcdMethods.Range, new RangeRequest { Key = first, RangeEnd = end }, cancel);
        List<string> names = [];
        foreach (var space in spaces.Kvs)
        {
            var name = layout.Parse(space.Key.ToStringUtf8()).Namespace;
            var settings = new RestorePause().Pause(name, space.Value.Span, spaces.Header.Revision);
            var put = new PutRequest { Key = space.Key, Value = ByteString.CopyFrom(settings) };
            var isUnchanged = new Compare
            {
                Key = space.Key,
                Target = Compare.Types.CompareTarget.Mod,
                ModRevision = space.ModRevision,
            };
            var txn = new TxnRequest { Compare = { isUnchanged }, Success = { new RequestOp { RequestPut = put } } };
            if (!(await store.AnyAsync(EtcdMethods.Txn, txn, cancel)).Succeeded)
                throw new CommandException(ExitCode.Conflict, $"the settings of {name} have just changed: try again");
            names.Add(name);
        }

        return names;
    }

    private static async Task<(int Namespaces, int Sessions)> RunAsync(
        StoreClient store, StoreLayout layout, long above, CancellationToken cancel)
    {
        var mark = new PutRequest
        {
            Key = ByteString.CopyFromUtf8(layout.Restored),
            Value = ByteString.CopyFromUtf8(above.ToString(CultureInfo.InvariantCulture)),
        };
        await store.AnyAsync(EtcdMethods.Put, mark, cancel);
        var (first, end) = Under(layout.NamespacePrefix);
        var spaces = await store.AnyAsync(
            EtcdMethods.Range, new RangeRequest { Key = first, RangeEnd = end, KeysOnly = true }, cancel);
        var leases = new List<long>();
        foreach (var space in spaces.Kvs)
        {
            // All at once: otherwise a session that is still there would take over from one that still believes (R4).
            (first, end) = Under(layout.ServicePrefix(layout.Parse(space.Key.ToStringUtf8()).Namespace));
            var ended = await store.AnyAsync(
                EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = first, RangeEnd = end, PrevKv = true }, cancel);
            leases.AddRange(ended.PrevKvs.Select(session => session.Lease));
            // The servers' wait starts again with each mark, so it cannot end while this command runs.
            await store.AnyAsync(EtcdMethods.Put, mark, cancel);
        }

        // A server that lags would go on renewing them.
        foreach (var some in leases.Chunk(64))
        {
            foreach (var lease in some)
                await RevokeAsync(store, lease, cancel);
            await store.AnyAsync(EtcdMethods.Put, mark, cancel);
        }

        return (spaces.Kvs.Count, leases.Count);
    }

    private static async Task RevokeAsync(StoreClient store, long lease, CancellationToken cancel)
    {
        try
        {
            await store.AnyAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease }, cancel);
        }
        catch (CommandException failure) when (failure.Code == ExitCode.NotFound)
        {
            // It has expired meanwhile.
        }
    }

    /// <summary>The keys below a prefix that ends with '/', which '0' follows.</summary>
    private static (ByteString First, ByteString End) Under(string prefix) =>
        (ByteString.CopyFromUtf8(prefix), ByteString.CopyFromUtf8(prefix[..^1] + '0'));
}
