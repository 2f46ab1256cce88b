using Divvy.TestKit;
using Divvy.Types.Tests.Checking;
using Xunit.Abstractions;

namespace Divvy.Types.Tests;

/// <summary>DIVVY_TYPES=FIRST..LAST chooses other seeds. For a single one, the test also prints the source.</summary>
public sealed class GeneratedTypeTests(ITestOutputHelper output)
{
    [Fact]
    public void EveryValue_IsReadAsItWasWritten_OrItsWriteOrBuildIsRejected()
    {
        var range = (Environment.GetEnvironmentVariable("DIVVY_TYPES") ?? RunLength.Pick("1..300", "1..5000")).Split("..").Select(int.Parse).ToList();
        var search = new Search();
        if (range[0] == range[^1])
            output.WriteLine(Search.SourceOf(range[0]));

        search.Run(range[0], range[^1] - range[0] + 1);

        foreach (var line in search.Summarize().Concat(search.Faults))
            output.WriteLine(line);
        search.Faults.Count.ShouldBe(0);
    }
}
