using Divvy.Commands.Output;
using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Scenarios;
using Divvy.Lab.Failover.Stages;
using Divvy.Lab.Load;

namespace Divvy.Lab.Tests.Experiments;

public sealed class VerdictTests
{
    [Theory]
    [InlineData(10, 0, null, "PASS", 0)]
    [InlineData(30, 0, null, "FAIL", 1)]
    [InlineData(10, 0, "a build ran", "OVERLOADED", 7)]
    [InlineData(30, 0, "a build ran", "OVERLOADED", 7)]
    [InlineData(10, 1, "a build ran", "FAIL", 1)]
    public void Verdict_Overload_VoidsTimesButNotSafety(int timeMs, int overlaps, string? overload, string expected, int code)
    {
        var scenario = new ScenarioReport("drain") { Overload = overload };
        scenario.Add(Bar.Within("time", timeMs, 20));
        scenario.Add(Bar.None("overlaps", overlaps));
        var writer = new StringWriter();

        LabPrinter.Print(writer, scenario);
        LabPrinter.PrintSum(writer, [scenario], null);

        ((int)Verdicts.Of([scenario]).ToExitCode()).ShouldBe(code);
        writer.ToString().ShouldContain($"{expected}: ", Case.Sensitive);
        var pages = new ReportPages("Lab", "", [scenario], []);
        foreach (var text in new[] { writer.ToString(), pages.Markdown(), pages.Html() })
            text.Contains("overloaded: a build ran").ShouldBe(overload is not null);
    }

    [Theory]
    [InlineData(true, "OVERLOADED")]
    [InlineData(false, "FAIL")]
    public async Task Verdict_ScenarioAbandonedUnderOverload_ExcusesOnlyATimeout(bool hasTimedOut, string expected)
    {
        var runner = new ScenarioRunner(_ => { });
        Exception cause = hasTimedOut ? new TimeoutException() : new IOException();

        var failed = await runner.RunAsync(new ScaleUp(), null, report =>
        {
            report.Overload = "a build ran";
            throw new CommandException(ExitCode.Failed, "no balance", cause);
        });
        await runner.RunAsync(new KillInstance(), failed, _ => Task.CompletedTask);
        await runner.RunAsync(new LoseController(), "the next stage did not start", _ => Task.CompletedTask);

        runner.Reports.Select(report => report.Verdict.ToHeading()).ShouldBe([expected, expected, "FAIL"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SetUp_ThatFails_TellsItsScenariosWhetherItTimedOut(bool hasTimedOut)
    {
        var runner = new ScenarioRunner(_ => { });
        Exception cause = hasTimedOut ? new TimeoutException() : new IOException();

        var failed = await runner.SetUpAsync(() => throw new CommandException(ExitCode.Failed, "not ready", cause));
        await runner.RunAsync(new KillInstance(), failed, _ => Task.CompletedTask);

        var report = runner.Reports.ShouldHaveSingleItem();
        report.Failure.ShouldBe("the stage could not be set up: not ready");
        report.HasTimedOut.ShouldBe(hasTimedOut);
    }

    [Fact]
    public void Verdict_OverloadOfAScenarioWithoutTimes_Passes()
    {
        var scenario = new ScenarioReport("mapping") { Overload = "a build ran" };
        scenario.Add(Bar.None("wrong keys", 0));

        scenario.Verdict.ShouldBe(Verdict.Pass);
    }

    [Theory]
    [InlineData("timeout", "OVERLOADED")]
    [InlineData("timeout,http 421", "FAIL")]
    public void Verdict_FailedRequestsUnderOverload_ExcusesOnlyTimeouts(string failures, string expected)
    {
        var recorder = new LoadRecorder();
        foreach (var failure in failures.Split(','))
            recorder.Record(new LoadSample(default, default, default, failure, "1", 0));
        var scenario = new ScenarioReport("drain") { Overload = "a build ran" };

        scenario.Add(FailoverBars.NoFailedRequests(recorder.Report(TimeSpan.FromSeconds(1))));

        scenario.Verdict.ToHeading().ShouldBe(expected);
    }
}
