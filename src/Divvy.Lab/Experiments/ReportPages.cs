using System.Net;
using System.Text;
using Divvy.Commands.Output;

namespace Divvy.Lab.Experiments;

/// <summary>Writes a report: <c>report.html</c> with everything in it, <c>report.md</c> with its pictures beside it,
/// and <c>report.json</c>.</summary>
/// <param name="title">The experiment.</param>
/// <param name="setting">What it ran on.</param>
/// <param name="scenarios">In their order.</param>
/// <param name="pictures">Each stands below its scenario, or at the top.</param>
internal sealed class ReportPages(
    string title, string setting, IReadOnlyList<ScenarioReport> scenarios, IReadOnlyList<ReportPicture> pictures)
{
    private const string Style =
        "body{font:16px/1.5 system-ui,sans-serif;max-width:60rem;margin:2rem auto;padding:0 1rem;color:#222}"
        + "svg{width:100%;height:auto}table{border-collapse:collapse;margin:1rem 0}"
        + "td,th{padding:.25rem .75rem;text-align:left;border-bottom:1px solid #ddd}"
        + ".pass{color:#00704f}.overloaded{color:#8a5a00;font-weight:600}.fail{color:#b3261e;font-weight:600}"
        + "pre{background:#f6f6f6;padding:.75rem;overflow:auto}";

    private string Title => $"{title}: {Verdicts.Of(scenarios).ToWord()}";

    /// <summary>Makes the folder that <c>--report</c> names, if it names one.</summary>
    public static string? FolderOf(string? given) => given is null ? null : CommandException.Writing(
        $"cannot write to --report '{given}'", () => Directory.CreateDirectory(given).FullName);

    public void Write<T>(string folder, T json)
    {
        foreach (var picture in pictures)
            File.WriteAllText(Path.Combine(folder, $"{picture.Name}.svg"), picture.Svg);
        CommandConsole.WriteJson(Path.Combine(folder, "report.json"), json);
        File.WriteAllText(Path.Combine(folder, "report.md"), Markdown());
        File.WriteAllText(Path.Combine(folder, "report.html"), Html());
    }

    internal string Markdown()
    {
        var text = new StringBuilder();
        text.AppendLine($"# {Title}").AppendLine().AppendLine(setting).AppendLine().AppendJoin("", Links(null));
        foreach (var scenario in scenarios)
        {
            text.AppendLine($"## {scenario.Name}: {scenario.Verdict.ToWord()}").AppendLine();
            if (scenario.Bars.Count > 0)
                text.AppendLine("| | measured | target | |").AppendLine("|---|---|---|---|");
            foreach (var bar in scenario.Bars)
            {
                var verdict = scenario.VerdictOf(bar).ToWord();
                text.AppendLine($"| {bar.Name} | {Measured(bar)} | {Limit(bar)} | {verdict} |");
            }
            text.AppendLine().AppendLine("```").AppendJoin('\n', Notes(scenario)).AppendLine();
            text.AppendLine("```").AppendLine();
            if (scenario.Failure is not null)
                text.AppendLine($"Not carried out: {scenario.Failure}").AppendLine();
            text.AppendJoin("", Links(scenario));
        }
        return text.ToString();
    }

    internal string Html()
    {
        var text = new StringBuilder("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">");
        text.Append($"<title>{Escape(Title)}</title><style>{Style}</style></head><body>\n");
        text.Append($"<h1>{Escape(Title)}</h1>\n<p>{Escape(setting)}</p>\n");
        text.AppendJoin("", Figures(null));
        foreach (var scenario in scenarios)
        {
            text.Append($"<h2>{Escape(scenario.Name)}: {Marked(scenario.Verdict)}</h2>\n<table>");
            text.Append("<tr><th></th><th>measured</th><th>target</th><th></th></tr>");
            foreach (var bar in scenario.Bars)
            {
                text.Append($"<tr><td>{Escape(bar.Name)}</td><td>{Escape(Measured(bar))}</td>");
                text.Append($"<td>{Escape(Limit(bar))}</td><td>{Marked(scenario.VerdictOf(bar))}</td></tr>");
            }
            text.Append($"</table>\n<pre>{Escape(string.Join('\n', Notes(scenario)))}</pre>\n");
            if (scenario.Failure is not null)
                text.Append($"<p class=\"fail\">Not carried out: {Escape(scenario.Failure)}</p>\n");
            text.AppendJoin("", Figures(scenario));
        }
        return text.Append("</body></html>\n").ToString();
    }

    private IEnumerable<string> Links(ScenarioReport? scenario) =>
        pictures.Where(one => one.Scenario == scenario).Select(one => $"![{one.Title}]({one.Name}.svg)\n\n");

    private IEnumerable<string> Figures(ScenarioReport? scenario) =>
        pictures.Where(one => one.Scenario == scenario).Select(one => $"<figure>{one.Svg}</figure>\n");

    private static IEnumerable<string> Notes(ScenarioReport scenario) =>
        scenario.Timeline.Select((mark, number) => $"step {number + 1}, at {mark.AtMs / 1000:0.0} s: {mark.What}")
            .Concat(scenario.Facts).Append(scenario.OverloadNote).OfType<string>();

    private static string Marked(Verdict verdict) =>
        $"<span class=\"{verdict.ToWord().ToLowerInvariant()}\">{verdict.ToWord()}</span>";

    private static string Measured(Bar bar) => bar.Measured is null ? "" : $"{bar.Measured:0.#} {bar.Unit}".TrimEnd();

    private static string Limit(Bar bar) =>
        bar.Limit is null ? "" : $"{(bar.IsFloor ? "at least" : "at most")} {bar.Limit:0.#} {bar.Unit}".TrimEnd();

    private static string Escape(string text) => WebUtility.HtmlEncode(text);
}
