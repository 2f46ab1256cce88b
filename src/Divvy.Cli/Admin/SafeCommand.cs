using System.CommandLine;
using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Coordination.Safety;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy safe</c>: the console's answer to "is it safe to deploy?", for a pipeline.</summary>
internal static class SafeCommand
{
    public static Command Create(AdminVerb verb)
    {
        var space = new Option<string?>("--namespace", "-n") { Description = "Only this namespace. Default: all." };
        return verb.Global("safe", "Check if it is safe to deploy; exit 1 if not.", [space], async (call, cancel) =>
        {
            var path = call.Parsed.GetValue(space) is { } name
                ? (call with { Namespace = name }).Path("safety")
                : "safety";
            var verdict = await call.Client.GetAsync<DeployVerdict>(path, cancel);
            call.Console.Write(call.Format, verdict, Print);
            if (verdict.Answer != DeployVerdict.Yes)
                throw new CommandException(ExitCode.Failed, SafeText.Visible(verdict.Sentence));
        });
    }

    private static void Print(TextWriter writer, DeployVerdict verdict)
    {
        if (verdict.Answer == DeployVerdict.Yes)
            writer.WriteLine(verdict.Sentence);
        foreach (var reason in verdict.Reasons)
        {
            var weight = reason.Answer == DeployVerdict.Yes ? "note" : reason.Answer;
            writer.WriteLine($"{weight}: {SafeText.Visible(reason.Text)}");
        }
    }
}
