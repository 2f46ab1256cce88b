using Divvy.Cli.StoreAdmin;
using Divvy.Commands.Output;
using Divvy.TestKit;

namespace Divvy.Cli.Tests;

public sealed class ProgressBarTests
{
    [Theory]
    [InlineData(false, @"^Reading \[#{10} {15}\] 40%\r?\n$")]
    [InlineData(true, @"^\rReading \[#{10} {15}\] 40%\r +\r$")]
    public void Report_OfALongStep_IsShownAtIntervalsAndErasedOnATerminal(bool isTerminal, string expected)
    {
        using var error = new StringWriter();
        var (time, console) = (new ManualTimeProvider(), new CommandConsole(TextWriter.Null, error, false, _ => null, isTerminal));

        using (var bar = new ProgressBar(console, "Reading", time))
        {
            bar.Report(0.1);
            time.Advance(TimeSpan.FromSeconds(2));
            bar.Report(0.4);
            bar.Report(0.5);
        }

        error.ToString().ShouldMatch(expected);
    }
}
