using Divvy.TestKit;

namespace Divvy.Soak.Nodes;

/// <summary>Keeps the process of one node running, except during faults. Thread-safe.</summary>
/// <remarks>Faults can overlap, so a kill also hits a node that is starting, stopping or frozen. The node starts again
/// when the last outage has ended, and continues when the last freeze of its process has.</remarks>
internal sealed class NodeProcess(NodePorts ports, string[] arguments, NodeClock clock, Journal journal) : IAsyncDisposable
{
    private const string Listening = "Listening with Divvy ";

    private readonly Lock gate = new();
    private readonly List<ChildProcess> freezes = [];
    private ChildProcess? process;
    private Task exited = Task.CompletedTask;
    private string[] earlierLog = [];
    private int outages;

    public NodePorts Ports => ports;

    /// <summary>The application of the next start.</summary>
    public required string Executable { get; set; }

    /// <summary>Opens the node's proxies. They close when it exits, so that connections to a dead node are refused.</summary>
    public required Func<IAsyncDisposable[]> OpenProxies { get; init; }

    public int ProcessId { get; private set; }

    /// <summary>The version of the libraries that the process has loaded; null: it does not listen.</summary>
    public string? Version { get; private set; }

    public bool IsRunning => Version is not null && outages == 0;

    public bool HasExited => process is null;

    public IEnumerable<string> Log => earlierLog.Concat(process?.Lines ?? []);

    public void Start()
    {
        lock (gate)
        {
            if (outages > 0 || process is not null)
                return;
            var proxies = OpenProxies();
            var child = ChildProcess.Start(Executable, arguments, clock.Variables, workingDirectory: Path.GetDirectoryName(Executable));
            process = child;
            ProcessId = child.Id;
            exited = Task.Run(() => WatchAsync(child, proxies));
        }
    }

    /// <summary>Sends SIGKILL or SIGTERM, and starts the node when the outage has passed after its exit.</summary>
    public async Task RestartAsync(TimeSpan outage, bool kills)
    {
        Interlocked.Increment(ref outages);
        try
        {
            await StopAsync(kills).WaitAsync(Eventually.Patience);
        }
        catch (TimeoutException)
        {
            journal.Failures.Enqueue($"{ports.Name} did not exit within {Eventually.Patience.TotalSeconds} s of a signal.");
            await StopAsync(kills: true);
        }

        await Task.Delay(outage);
        Interlocked.Decrement(ref outages);
        Start();
    }

    /// <exception cref="IOException">The node is down.</exception>
    public async Task FreezeAsync(TimeSpan duration)
    {
        ChildProcess frozen;
        lock (gate)
        {
            frozen = process ?? throw new IOException($"{ports.Name} is down.");
            freezes.Add(frozen);
            frozen.Pause();
        }

        await Task.Delay(duration);
        lock (gate)
        {
            freezes.Remove(frozen);
            if (frozen == process && !freezes.Contains(frozen))
                frozen.Resume();
        }
    }

    public async ValueTask DisposeAsync()
    {
        // This outage never ends, so no fault that is still in progress starts the node again.
        Interlocked.Increment(ref outages);
        await StopAsync(kills: true);
    }

    private Task StopAsync(bool kills)
    {
        lock (gate)
        {
            if (kills)
                _ = process?.KillAsync();
            else
                process?.Terminate();
            return exited;
        }
    }

    private async Task WatchAsync(ChildProcess child, IAsyncDisposable[] proxies)
    {
        try
        {
            var line = await child.WaitForLineAsync(line => line.StartsWith(Listening), Listening, Timeout.InfiniteTimeSpan);
            Version = line[Listening.Length..];
            journal.Note($"{ports.Name} listens with Divvy {Version}");
        }
        catch (TimeoutException)
        {
            // It has exited while it was starting.
        }

        var code = await child.WaitForExitAsync(Timeout.InfiniteTimeSpan);
        Version = null;
        journal.Note($"{ports.Name} has exited with code {code}");
        if (outages == 0)
            journal.Failures.Enqueue($"{ports.Name} exited by itself with code {code}. {child.Tail()}");
        foreach (var proxy in proxies)
            await proxy.DisposeAsync();
        lock (gate)
        {
            earlierLog = [.. Log.TakeLast(ChildProcess.MaxLines), $"Exited with code {code}"];
            process = null;
        }

        await child.DisposeAsync();
    }
}
