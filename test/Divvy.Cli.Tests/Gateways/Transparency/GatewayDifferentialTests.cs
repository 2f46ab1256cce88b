using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Gateway;
using Divvy.Rpc.Listening;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Divvy.Cli.Tests.Gateways.Transparency;

/// <summary>Sends generated exchanges to their owner, and through hosted gateways and <c>divvy gateway</c>, with and without TLS and the
/// cache, and through another instance. <c>DIVVY_REQUESTS</c> sets their number, and <c>DIVVY_SEED</c> the first seed.</summary>
[Trait("Category", "Slow")]
public sealed class GatewayDifferentialTests : IAsyncLifetime, IDisposable
{
    private const string Space = "exchanges";
    private const int MaxDifferences = 10;

    private static readonly int Requests = Setting("DIVVY_REQUESTS", RunLength.Pick(300, 3_000));
    private static readonly int FirstSeed = Setting("DIVVY_SEED", 0);
    private static readonly OwnerPort[] Ports = Enum.GetValues<OwnerPort>();

    private readonly TestAuthority authority = new();
    private readonly ExchangeOwner owner = new();
    private readonly SocketsHttpHandler handler = new() { MaxResponseHeadersLength = 1_024, UseProxy = false };
    private readonly Dictionary<string, Uri> gateways = [];
    private LocalCluster cluster = null!;

    public async Task InitializeAsync()
    {
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority.Certificate },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        cluster = await LocalCluster.StartAsync(Space, Ports.Length);
        foreach (var port in Ports)
            await StartOwnerAsync(port);
        await LocalCluster.SettledAsync(cluster.Instances, Ports.Length);
        gateways["hosted"] = await HostGatewayAsync(CacheMode.Off, null);
        gateways["hosted with TLS and cache"] = await HostGatewayAsync(CacheMode.On, authority.Issue("hosted"));
        var files = authority.Files("command");
        gateways["command"] = await RunGatewayAsync("http", files.Authority);
        gateways["command with TLS and cache"] = await RunGatewayAsync(
            "https", files.Authority, "--cache", "on", "--listen-cert", files.Certificate, "--listen-key", files.Key);
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    public void Dispose()
    {
        handler.Dispose();
        authority.Dispose();
    }

    [Fact]
    public async Task GeneratedExchanges_ThroughEachKindOfGateway_AreSeenAsWithoutIt()
    {
        var keys = cluster.Instances.Select(instance => instance.FindOwnedKey()).ToList();
        var differences = new ConcurrentQueue<string>();
        await Parallel.ForAsync(FirstSeed, FirstSeed + Requests, new ParallelOptions { MaxDegreeOfParallelism = 6 }, async (seed, _) =>
        {
            if (differences.Count >= MaxDifferences)
                return;
            var exchange = new Exchange(seed);
            var key = keys[(int)exchange.Port];
            var direct = await RunAsync(exchange, key, AddressOf(exchange.Port), exchange.DirectVersion);
            direct.ShouldNotContain(line => line.StartsWith("failed", StringComparison.Ordinal), $"{exchange}, without a gateway");
            foreach (var (name, address, version) in WaysOf(exchange))
            {
                var seen = await RunAsync(exchange, key, address, version);
                if (!seen.SequenceEqual(direct))
                    differences.Enqueue($"{exchange}\nonly without a gateway:\n{Show(direct.Except(seen))}\nonly through {name}:\n{Show(seen.Except(direct))}");
            }
        });

        Assert.True(differences.IsEmpty, string.Join("\n\n", differences));
    }

    private IEnumerable<(string Name, Uri Address, Version Version)> WaysOf(Exchange exchange)
    {
        var ways = gateways.Select(gateway => (Name: gateway.Key, gateway.Value, exchange.Version));
        // A gateway trusts the machine's authorities, which only a new process on Linux can be given.
        if (exchange.Port == OwnerPort.Tls)
            return ways.Where(way => way.Name.StartsWith("command", StringComparison.Ordinal) && OperatingSystem.IsLinux());
        // Instances forward responses with up to 64 KiB of headers.
        if (exchange.ResponseHeaders.Values.Sum(value => value.Length) > 60_000)
            return ways;
        var other = exchange.Port != OwnerPort.Dual ? OwnerPort.Dual : exchange.Version.Major == 1 ? OwnerPort.Http1 : OwnerPort.Http2;
        return ways.Append(("another instance", AddressOf(other), exchange.DirectVersion));
    }

    private Uri AddressOf(OwnerPort port) => cluster.Instances[(int)port].GetHost().Options.Address!;

    private async Task<List<string>> RunAsync(Exchange exchange, string key, Uri address, Version version)
    {
        using var transcript = new Transcript(exchange);
        owner.Transcripts[transcript.Id] = transcript;
        var run = new ExchangeCaller(handler, address, version, key, transcript).RunAsync();
        if (await Record.ExceptionAsync(() => run.WaitAsync(Eventually.Patience)) is { } failure)
            transcript.Note($"failed: {failure.Message} {failure.InnerException?.Message}");
        owner.Transcripts.TryRemove(transcript.Id, out _);
        return [.. transcript.Lines];
    }

    private async Task StartOwnerAsync(OwnerPort kind)
    {
        var endPoint = new IPEndPoint(IPAddress.Loopback, FreePort.Probe());
        var address = new Uri($"{(kind == OwnerPort.Tls ? "https" : "http")}://{endPoint}");
        var builder = TestInstance.CreateBuilder<NoState>(Space, $"{kind}", cluster.Address, options => options.Address = address);
        if (kind is OwnerPort.Dual or OwnerPort.Tls)
            builder.WebHost.ListenDual(endPoint, new() { ServerCertificate = kind == OwnerPort.Tls ? authority.Issue("owner") : null });
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            if (kind is OwnerPort.Http1 or OwnerPort.Http2)
                kestrel.Listen(endPoint, port => port.Protocols = kind == OwnerPort.Http1 ? HttpProtocols.Http1 : HttpProtocols.Http2);
            kestrel.AddServerHeader = true;
            kestrel.Limits.MaxRequestBodySize = 100_000_000;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MaxRequestHeaderCount = 500;
            kestrel.Limits.MaxRequestLineSize = 64_000;
            kestrel.Limits.MaxRequestHeadersTotalSize = 200_000;
            kestrel.Limits.Http2.MaxRequestHeaderFieldSize = 64_000;
        });
        owner.AddTo(builder.Services);
        await cluster.RunAsync(builder, owner.Map);
    }

    private async Task<Uri> HostGatewayAsync(CacheMode cache, X509Certificate2? certificate)
    {
        var builder = TestApplication.CreateBuilder();
        builder.WebHost.ListenDual(new IPEndPoint(IPAddress.Loopback, 0), new() { ServerCertificate = certificate });
        builder.Services.AddShardGateway(Space, options => options.Cache = cache, router => router.Servers = [cluster.Address]);
        var app = await cluster.RunAsync(builder, app => app.MapShardGateway("/{**rest}", ShardKey.Header(ExchangeOwner.KeyHeader)));
        return new Uri(app.Urls.First());
    }

    private async Task<Uri> RunGatewayAsync(string scheme, string authorityFile, params string[] flags)
    {
        var address = $"127.0.0.1:{FreePort.Probe()}";
        var process = cluster.Own(DivvyProcess.Start(
            new Dictionary<string, string?> { ["SSL_CERT_FILE"] = authorityFile },
            [
                "gateway", "--server", $"{cluster.Address}", "-n", Space, "--key", $"header:{ExchangeOwner.KeyHeader}",
                "--listen", address, "--http", $"127.0.0.1:{FreePort.Probe()}", .. flags,
            ]));
        await process.WaitForLineAsync(line => line.Contains($"gateway of {Space}"), "the gateway is there");
        return new Uri($"{scheme}://{address}");
    }

    private static string Show(IEnumerable<string> lines) =>
        string.Join('\n', lines.OrderBy(line => line.Contains(" x-")).Take(12).Select(line => line[..Math.Min(line.Length, 300)]));

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private sealed class NoState : IShardHandler;
}
