using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store compact</c>, <c>defrag</c> and <c>move-leader</c>.</summary>
internal static class UpkeepCommand
{
    public static Command Compact(StoreVerb verb)
    {
        var revision = new Argument<long?>("REVISION")
        {
            Description = "Discard what was superseded before this revision. Default: the current revision.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var physical = TypedOption.Flag("--physical", "Wait until the space is free.");
        return verb.Running("compact", "Discard history.", [revision, physical], async (call, cancel) =>
        {
            var named = call.Parsed.GetValue(revision);
            var upTo = named
                ?? (await call.Client.AnyAsync(EtcdMethods.Status, new StatusRequest(), cancel)).Header.Revision;
            var request = new CompactionRequest { Revision = upTo, Physical = call.Parsed.GetValue(physical) };
            try
            {
                await call.Client.AnyAsync(EtcdMethods.Compact, request, cancel);
                call.Say(new { Revision = upTo }, $"Compacted at revision {upTo}.");
            }
            catch (CommandException failure) when (named is null && IsCompacted(failure))
            {
                call.Say(new { Revision = upTo }, $"The store is already compacted at revision {upTo}.");
            }

            return ExitCode.Ok;
        });
    }

    private static bool IsCompacted(CommandException failure) =>
        failure.InnerException is RpcException { Code: RpcStatusCode.OutOfRange } rejection
        && rejection.Detail.EndsWith("has been compacted", StringComparison.Ordinal);

    public static Command Defrag(StoreVerb verb) => verb.Running(
        "defrag",
        "Have each endpoint rewrite its state and discard its log. The embedded store keeps serving.",
        [],
        async (call, cancel) =>
        {
            foreach (var endpoint in call.Client.Endpoints)
            {
                await call.Client.CallAsync(endpoint, EtcdMethods.Defragment, new DefragmentRequest(), cancel);
                call.Say(new { Endpoint = endpoint.Authority }, $"{endpoint.Authority} is done.");
            }

            return ExitCode.Ok;
        });

    public static Command MoveLeader(StoreVerb verb)
    {
        var member = new Argument<string>("MEMBER") { Description = "The ID or name of the new leader." };
        return verb.Running("move-leader", "Transfer leadership to another member.", [member], async (call, cancel) =>
        {
            var target = await MemberCommand.FindAsync(call, call.Parsed.GetRequiredValue(member), cancel);
            var leader = await LeaderAsync(call, cancel);
            var request = new MoveLeaderRequest { TargetID = target.ID };
            await call.Client.CallAsync(leader, EtcdMethods.MoveLeader, request, cancel);
            call.Say(MemberRow.Of(target), $"{target.Name} ({StoreCall.Id(target.ID)}) leads.");
            return ExitCode.Ok;
        });
    }

    /// <summary>Only the leader can give its role away.</summary>
    private static async Task<Uri> LeaderAsync(StoreCall call, CancellationToken cancel)
    {
        var status = await call.Client.AnyAsync(EtcdMethods.Status, new StatusRequest(), cancel);
        var members = await call.Client.AnyAsync(EtcdMethods.MemberList, new MemberListRequest(), cancel);
        var url = members.Members.FirstOrDefault(member => member.ID == status.Leader)?.ClientURLs.FirstOrDefault();
        return url is not null
            ? new Uri(url)
            : throw new CommandException(
                ExitCode.Unreachable, "no leader is known: a majority must be running ('divvy store status')");
    }
}
