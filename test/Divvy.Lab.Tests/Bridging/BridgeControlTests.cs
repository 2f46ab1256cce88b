using System.Net;
using Divvy.Lab.Bridging;
using Divvy.Lab.Experiments;
using Divvy.Server.Addresses;

namespace Divvy.Lab.Tests.Bridging;

public sealed class BridgeControlTests
{
    [Fact]
    public async Task Requests_GoodAndBad_ChangeOnlyWhatTheGoodOnesName()
    {
        await using var rig = new BridgeRig();
        await using var port = await ControlPort.StartAsync(ListenAddress.Loopback(0), app => app.MapBridge(rig.Bridge), default);
        using var http = new HttpClient { BaseAddress = new Uri(port.Urls.Single()) };
        var (client, _) = await rig.ConnectAsync();

        (await PutAsync("/both/latency", "1.5s\n")).ShouldBe("204 ");
        (await PutAsync("/rx/bandwidth", "8Mbit")).ShouldBe("204 ");
        (await PutAsync("/tx/partition", "")).ShouldBe("204 ");
        (await PutAsync("/rx/latency", "100")).ShouldStartWith("400 '100' is not a duration");
        (await PutAsync("/rx/bandwidth", "fast")).ShouldStartWith("400 'fast' is not a bandwidth");
        (await PutAsync("/rx/partition", "maybe")).ShouldStartWith("400 'maybe' is neither");
        (await PutAsync("/up/latency", "1s")).ShouldStartWith("404 there are /tx");
        (await http.DeleteAsync("/tx/latency")).StatusCode.ShouldBe(HttpStatusCode.NoContent);

        (await http.GetStringAsync("/")).Replace("\"", "").ShouldBe(
            "{connections:1,tx:{latencyMs:0,bytesPerSecond:0,partitioned:true,bytes:0},"
            + "rx:{latencyMs:1500,bytesPerSecond:1000000,partitioned:false,bytes:0}}");
        await http.DeleteAsync("/connections");
        (await BridgeRig.RestAsync(client)).ShouldBeEmpty();

        async Task<string> PutAsync(string path, string body)
        {
            using var answer = await http.PutAsync(path, new StringContent(body));
            return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
        }
    }
}
