using System.CommandLine;
using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Safety;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy safe</c>: the console's answer to "is it safe to deploy?", for a pipeline.</summary>
internal static class SafeCommand
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);

    public static Command Create(AdminVerb verb)
    {
        var space = new Option<string?>("--namespace", "-n") { Description = "Only this namespace. Default: all." };
        var stop = TypedOption.Text(
            "--stop", "NAME[,NAME]", "Check if these instances, servers or nodes may stop together.");
        var wait = TypedOption.OptionalDuration("--wait", "Wait up to this long for a yes.");
        const string description = "Check if it is safe to deploy; exit 1 if not.";
        return verb.Global("safe", description, [space, stop, wait], async (call, cancel) =>
        {
            // A route of its own: an older server would ignore a parameter, and answer another question.
            var question = call.Parsed.GetValue(stop) is { } names ? $"/stop?names={Uri.EscapeDataString(names)}" : "";
            var path = call.Parsed.GetValue(space) is { } name
                ? (call with { Namespace = name }).Path("safety") + question
                : "safety" + question;
            var verdict = await WaitAsync(
                () => call.Client.GetAsync<DeployVerdict>(path, cancel),
                call.Parsed.GetValue(wait)?.Value ?? TimeSpan.Zero,
                TimeProvider.System,
                cancel);
            call.Console.Write(call.Format, verdict, Print);
            if (verdict.Answer != DeployVerdict.Yes)
                throw new CommandException(ExitCode.Failed, SafeText.Visible(verdict.Sentence));
        });
    }

    /// <summary>Asks until the answer is yes or the time is over, and returns the last answer. A no or an unreachable
    /// server is retried too: both occur while the previous node restarts.</summary>
    internal static async Task<DeployVerdict> WaitAsync(
        Func<Task<DeployVerdict>> ask, TimeSpan limit, TimeProvider time, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                var verdict = await ask();
                if (verdict.Answer == DeployVerdict.Yes || time.GetElapsedTime(began) >= limit)
                    return verdict;
            }
            catch (CommandException failure)
                when (failure.Code == ExitCode.Unreachable && time.GetElapsedTime(began) < limit)
            {
                // The last attempt reports it.
            }
            await Task.Delay(AskEvery, time, cancellationToken);
        }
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
