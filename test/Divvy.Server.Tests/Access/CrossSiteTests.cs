using System.Net;
using Divvy.Server.Addresses;
using Divvy.TestKit;

namespace Divvy.Server.Tests.Access;

/// <summary>Sends the headers of browsers and of programs to every port of a server without users.</summary>
[Trait("Category", "Slow")]
public sealed class CrossSiteTests
{
    private static readonly (string Headers, bool MayRead, bool MayWrite)[] callers =
    [
        ("", true, true),
        // Node.js's fetch
        ("Sec-Fetch-Mode: cors|Accept-Language: *|Host: etcd.example", true, true),
        ("Sec-Fetch-Site: none|Sec-Fetch-Mode: navigate", true, true),
        ("Origin: http://localhost:1|Host: localhost:1", true, true),
        // A link may be followed; a form may not be posted.
        ("Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: navigate", true, false),
        ("Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: no-cors", false, false),
        ("Sec-Fetch-Site: same-site|Sec-Fetch-Mode: cors|Origin: http://localhost:1", false, false),
        // Over plain HTTP to another machine, browsers send only Origin.
        ("Origin: http://page.example", false, false),
        ("Origin: null", false, false),
        ("Origin: http://localhost:1|Upgrade: websocket", false, false),
    ];

    [Fact]
    public async Task EveryPort_WithoutUsers_RejectsPagesOfOtherSitesAndServesPrograms()
    {
        var (metrics, failpoints) = (ListenAddress.Loopback(FreePort.Probe()), ListenAddress.Loopback(FreePort.Probe()));
        await using var server = await GuardedServer.StartAsync(
            options => (options.Access, options.Store.MetricsListen, options.Store.Failpoints) = (new(), [metrics], failpoints));
        var listen = server.Options.Listen;
        string[] reads = [$"GET {listen}/version", $"GET {listen}/metrics", $"GET {listen}/health", $"GET {metrics}/metrics", $"GET {failpoints}/"];
        string[] writes =
        [
            $"POST {listen}/v3/kv/put", $"POST {listen}/v3beta/kv/put", $"OPTIONS {listen}/v3/kv/put",
            $"gRPC {listen}/etcdserverpb.KV/Range", $"PUT {failpoints}/failpoints",
        ];
        const string rebound = "Origin: http://rebound.example|Host: rebound.example";
        var cases = callers.SelectMany(caller => reads.Select(route => (route, caller.Headers, caller.MayRead))
                .Concat(writes.Select(route => (route, caller.Headers, caller.MayWrite))))
            .Concat(writes.Select(route => (route, rebound, false)));
        List<string> wrong = [];

        foreach (var (route, headers, isExpected) in cases)
        {
            if (await IsServedAsync(server.Http, route, headers) != isExpected)
                wrong.Add($"{route} with {headers}");
        }

        wrong.ShouldBeEmpty();
    }

    private static async Task<bool> IsServedAsync(HttpClient http, string route, string headers)
    {
        var (method, url) = (route.Split(' ')[0], $"http://{route.Split(' ')[1]}");
        using var request = method == "gRPC"
            ? new HttpRequestMessage(HttpMethod.Post, url)
            {
                Content = new ByteArrayContent([0, 0, 0, 0, 3, 10, 1, (byte)'a']) { Headers = { ContentType = new("application/grpc") } },
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            }
            : new HttpRequestMessage(new(method), url) { Content = method == "POST" ? new StringContent("""{"key":"YQ=="}""") : null };
        foreach (var header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        using var response = await http.SendAsync(request);
        return response.StatusCode != HttpStatusCode.Forbidden && !response.Headers.Contains("grpc-status");
    }
}
