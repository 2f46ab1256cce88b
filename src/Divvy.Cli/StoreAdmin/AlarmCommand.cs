using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store alarms</c>.</summary>
internal static class AlarmCommand
{
    public static Command Create(StoreVerb verb) => new("alarms", "List and clear the store's alarms.")
    {
        Of(verb, "list", "List all alarms.", AlarmRequest.Types.AlarmAction.Get),
        Of(
            verb,
            "disarm",
            "Clear all alarms. Fix their cause first.",
            AlarmRequest.Types.AlarmAction.Deactivate),
    };

    private static Command Of(
        StoreVerb verb, string name, string description, AlarmRequest.Types.AlarmAction action) =>
        verb.Running(name, description, [], async (call, cancel) =>
        {
            var list = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get };
            var answer = await call.Client.AnyAsync(EtcdMethods.Alarm, list, cancel);
            // A request clears only the alarm that it names.
            foreach (var alarm in action == AlarmRequest.Types.AlarmAction.Deactivate ? answer.Alarms : [])
            {
                var clear = new AlarmRequest { Action = action, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
                await call.Client.AnyAsync(EtcdMethods.Alarm, clear, cancel);
            }
            call.Show(
                [.. answer.Alarms.Select(alarm => new AlarmRow(StoreCall.Id(alarm.MemberID), NameOf(alarm.Alarm)))],
                ["MEMBER", "ALARM"],
                row => [row.Member, row.Alarm],
                "No member has raised an alarm.");
            return ExitCode.Ok;
        });

    private static string NameOf(AlarmType alarm) => alarm switch
    {
        AlarmType.Nospace => "NOSPACE",
        AlarmType.Corrupt => "CORRUPT",
        _ => "NONE",
    };

    private sealed record AlarmRow(string Member, string Alarm);
}
