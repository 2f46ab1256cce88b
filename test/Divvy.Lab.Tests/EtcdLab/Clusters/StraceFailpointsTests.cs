using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.Experiments;
using Divvy.Server.Addresses;
using Divvy.TestKit;

namespace Divvy.Lab.Tests.EtcdLab.Clusters;

public sealed class StraceFailpointsTests
{
    [Fact]
    public void SleepOf_AnyTerm_ReadsAPlainSleepAndNothingAroundIt()
    {
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var number = random.Next(100_000);
            StraceFailpoints.SleepOf($"sleep({number})").ShouldBe(TimeSpan.FromMilliseconds(number));
            StraceFailpoints.SleepOf($"sleep(\"{number}s\")").ShouldBe(TimeSpan.FromSeconds(number));
            string[] others = [$"2*sleep({number})", $"sleep({number})->panic", $"sleep(-{number})", $"sleep(9{number:D20})"];
            others.ShouldAllBe(terms => StraceFailpoints.SleepOf(terms) == null);
        }
    }

    [Fact]
    public async Task Put_TheTracerEndsAtOnce_IsAnErrorAndSetsNothing()
    {
        using var folder = new TempDirectory();
        Directory.CreateDirectory(folder.File("member/wal"));
        await using var points = new StraceFailpoints("false", 0, folder.Path);
        await using var port = await ControlPort.StartAsync(ListenAddress.Loopback(0), points.Map, default);
        using var http = new HttpClient { BaseAddress = new Uri(port.Urls.Single()) };

        using var answer = await http.PutAsync("/walBeforeFdatasync", new StringContent("sleep(100)"));

        $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}".ShouldStartWith("500 strace could not attach");
        (await http.GetStringAsync("/")).ShouldContain("walBeforeFdatasync=\n");
    }
}
