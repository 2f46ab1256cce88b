using System.CommandLine;
using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Cli.Files;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Doctor;

namespace Divvy.Cli.Doctor;

/// <summary><c>divvy doctor</c>: shows a server's <see cref="Diagnosis"/> of its cluster.</summary>
internal static class DoctorCommand
{
    private static readonly string[] checks = [.. Diagnosis.Checks, .. ProductionChecks.Checks];

    public static Command Create(AdminVerb verb)
    {
        var production = new Option<bool>("--production")
        {
            Description = "Also check the probes, the secret, backups and the other steps of 'Go to production'.",
        };
        var ignore = new Option<string?>("--ignore")
        {
            Description = $"Leave out these checks, separated by commas: {string.Join(", ", checks)}.",
            HelpName = "CHECKS",
        };
        var bundle = new Option<string?>("--bundle")
        {
            Description = "Also write a zip file for support, without secrets, keys or values. Must not exist.",
            HelpName = "FILE",
        };
        return verb.Global(
            "doctor",
            "Check the cluster for common mistakes; exit 1 if a check fails or cannot be made.",
            [production, ignore, bundle],
            (call, cancel) => RunAsync(
                call, call.Parsed.GetValue(production), ReadChecks(call.Parsed.GetValue(ignore)),
                call.Parsed.GetValue(bundle), cancel));
    }

    private static string[] ReadChecks(string? list)
    {
        var names = (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return names.Except(checks).FirstOrDefault() is { } unknown
            ? throw new CommandException(
                ExitCode.Usage,
                $"'{SafeText.Visible(unknown)}' is not a check: use {string.Join(", ", checks)}")
            : names;
    }

    private static async Task RunAsync(
        AdminCall call, bool isProduction, string[] ignored, string? bundle, CancellationToken cancel)
    {
        var whole = await AskAsync(call, cancel);
        var results = whole.Results.Concat(isProduction ? whole.Production ?? SkipProduction() : []);
        results = results.Where(result => !ignored.Contains(result.Check));
        var report = whole with { Results = [.. results], Production = null };
        call.Console.Write(call.Format, report, Print);
        if (bundle is not null)
        {
            var support = new SupportBundle(call.Client, TimeProvider.System);
            await PrivateFile.CreateAsync(bundle, file => support.WriteAsync(file, whole, cancel));
            foreach (var line in support.Omissions.Append($"Wrote {bundle}."))
                await call.Console.Error.WriteLineAsync(SafeText.Visible(line), CancellationToken.None);
        }
        var problems = report.Results.Count(result => result.Status == CheckResult.Problem);
        var incomplete = report.Results.Where(result => result.Status == CheckResult.Skipped)
            .Select(result => SafeText.Visible(result.Check)).Distinct().ToList();
        if (problems > 0 || incomplete.Count > 0)
        {
            throw new CommandException(
                ExitCode.Failed,
                $"found {(problems == 0 ? "no" : problems)} problem{(problems == 1 ? "" : "s")}"
                    + (incomplete.Count == 0 ? "" : $"; could not fully check {string.Join(", ", incomplete)}"));
        }
    }

    private static IEnumerable<CheckResult> SkipProduction()
    {
        const string Reason = "Its version lacks this check. Pass an upgraded server as --server.";
        return ProductionChecks.Checks.Select(check => new CheckResult(CheckResult.Skipped, "server", Reason)
        {
            Check = check,
        });
    }

    private static async Task<DoctorReport> AskAsync(AdminCall call, CancellationToken cancel)
    {
        try
        {
            var report = await call.Client.GetAsync<DoctorReport>("doctor", cancel);
            return report.Results is [_, ..]
                ? report
                : throw new CommandException(ExitCode.Failed, "the response has no results: is this a Divvy server?");
        }
        catch (CommandException failure) when (failure.Code == ExitCode.NotFound)
        {
            var server = await call.Client.GetAsync<ServerView>("servers", cancel);
            var skipped = new CheckResult(
                CheckResult.Skipped,
                $"server {server.Id}",
                $"Its version {server.Version} has no checks. Pass an upgraded server as --server.");
            return new DoctorReport([.. Diagnosis.Checks.Select(check => skipped with { Check = check })], [], []);
        }
    }

    private static void Print(TextWriter writer, DoctorReport report)
    {
        var width = report.Results.Select(result => result.Check.Length).DefaultIfEmpty().Max();
        foreach (var result in report.Results)
        {
            var status = result.Status == CheckResult.Problem ? result.Status.ToUpperInvariant() : result.Status;
            var start = $"{status,-7}  {result.Check.PadRight(width)}  ";
            var where = result.Where is null ? "" : $"{result.Where}: ";
            writer.WriteLine(SafeText.Visible(start + where + result.Message));
            if (result.Advice is { } advice)
                writer.WriteLine(new string(' ', start.Length) + SafeText.Visible(advice));
        }
    }
}
