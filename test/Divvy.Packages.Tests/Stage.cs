using System.Diagnostics;
using System.Xml.Linq;
using Divvy.TestKit;

namespace Divvy.Packages.Tests;

/// <summary>The processes of one test, with a folder for their files and a client to ask them.</summary>
internal sealed class Stage : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private readonly List<ChildProcess> processes = [];

    /// <summary>The directory of the built command, whose libraries run on every platform.</summary>
    public static string PortableAssemblies { get; } = Path.GetDirectoryName(DivvyOf(PackageFeed.Repository(".")))!;

    /// <summary>The command. test.sh provides a copy with precompiled libraries.</summary>
    public static string Divvy { get; } = Path.Combine(Environment.GetEnvironmentVariable("DIVVY_TEST_COMMAND") ?? PortableAssemblies, "divvy");

    public TempDirectory Folder { get; } = new("stage");

    public HttpClient Http { get; } = new() { Timeout = Patience };

    public string Tails => string.Join('\n', processes.Select(process => process.Tail()));

    public static string DivvyOf(string checkout) => $"{OutputOf(checkout, "src/Divvy.Cli")}/divvy";

    public static string Sample(string name, string? checkout = null) =>
        $"{OutputOf(checkout ?? PackageFeed.Repository("."), $"samples/{name}")}/{name}";

    public static string FreeAddress() => $"127.0.0.1:{FreePort.Probe()}";

    /// <summary>By default in the program's own folder, as in an image.</summary>
    public ChildProcess Start(
        string program, IEnumerable<string> arguments, Dictionary<string, string?>? environment = null, string? directory = null)
    {
        // Many short-lived processes share few cores: none is to spin, or to profile its own code.
        environment = new(environment ?? [])
        {
            ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
            ["DOTNET_TieredPGO"] = "0",
        };
        // The server's garbage collector spins too. A test that limits the heap is about the collector, and keeps it.
        if (!environment.ContainsKey("DOTNET_GCHeapHardLimit"))
            environment["DOTNET_gcServer"] = "0";
        processes.Add(ChildProcess.Start(program, arguments, environment, directory ?? Path.GetDirectoryName(program)));
        return processes[^1];
    }

    /// <summary>Returns its address.</summary>
    public string StartServer(string space)
    {
        var address = FreeAddress();
        Start(Divvy, ["server", "--listen", address, "--no-http", "--namespace", space, "--shards", "4", "--session-ttl", "8s"]);
        return address;
    }

    public Task UntilOkAsync(string url) => UntilAsync(url, async () => await Http.GetStringAsync(url) is not null);

    /// <summary>A request that fails counts as "not yet". The pause follows each check, because some checks send hundreds
    /// of requests, which would otherwise take the processor from the processes that they wait for.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(Patience);
        HttpRequestException? last = null;
        while (!limit.IsCancellationRequested)
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                if (await holds())
                    return;
            }
            catch (HttpRequestException failure)
            {
                last = failure;
            }
            var tookMs = (int)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            await Task.Delay(Math.Clamp(2 * tookMs, 200, 1_000));
        }
        throw new TimeoutException($"Waited in vain for {what}. {last?.Message}\n{Tails}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in processes)
            await process.DisposeAsync();
        Http.Dispose();
        Folder.Dispose();
    }

    /// <summary>A release has its own target framework.</summary>
    private static string OutputOf(string checkout, string project)
    {
        var framework = XDocument.Load($"{checkout}/Directory.Build.props").Descendants("TargetFramework").Single().Value;
        return $"{checkout}/{project}/bin/Release/{framework}";
    }
}
