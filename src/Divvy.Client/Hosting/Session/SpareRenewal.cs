using System.Net;
using System.Text.Json;
using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc.Client;

namespace Divvy.Client.Hosting.Session;

/// <summary>Renews a host's session when heartbeats are late, on a thread of its own.</summary>
/// <remarks>Heartbeats share the process's thread pool with the application. Where more is asked of it than it can do,
/// they wait behind thousands of other things until the session is over, and with it the shards' state. This thread
/// waits for nobody: it sends its requests and reads the answers itself. While heartbeats are in time it only keeps its
/// connection open. And it does so for a while only: a process whose other threads never come back has to lose its
/// shards.</remarks>
internal sealed class SpareRenewal(HostShell shell, ServerChannels servers, CancellationToken stopped)
{
    /// <summary>For how many times a session's time it goes on without a heartbeat.</summary>
    public const int LongestTtls = 3;

    private const int StackBytes = 256 * 1024;

    /// <summary>How often a connection is used at least, so that there is one when it is needed.</summary>
    private const long KeepOpenMs = 30_000;

    private readonly HttpClient?[] clients = new HttpClient?[servers.Count];
    private int current;
    private long usedAtMs = long.MinValue / 2;

    /// <summary>Begins, if the servers are reached over the network.</summary>
    public void Start()
    {
        if (Enumerable.Range(0, servers.Count).Any(index => servers[index] is not HttpChannel))
            return;
        new Thread(Run, StackBytes) { IsBackground = true, Name = "divvy session" }.Start();
    }

    private void Run()
    {
        // Not the token's own handle, which goes with its source.
        var end = new ManualResetEventSlim();
        using var given = stopped.UnsafeRegister(static end => ((ManualResetEventSlim)end!).Set(), end);
        var pause = TimeSpan.Zero;
        while (!end.Wait(pause))
            pause = TimeSpan.FromMilliseconds(Math.Max(10, Look()));
        foreach (var client in clients)
            client?.Dispose();
    }

    /// <summary>Renews if that is due; in how many milliseconds to look again.</summary>
    private long Look()
    {
        var (session, ttlMs, leftMs) = shell.Read(
            machine => (machine.Session, machine.TtlMs, machine.DeadlineMs - shell.NowMs));
        if (session.IsNone || ttlMs <= 0 || leftMs <= 0 || shell.NowMs - shell.BeatAtMs > LongestTtls * ttlMs)
            return 500;
        // Heartbeats keep it above that, unless one is late.
        var spareMs = leftMs - (shell.Pace.IsHurried(shell.NowMs) ? 2 * ttlMs / 3 : ttlMs / 2);
        var idleMs = shell.NowMs - usedAtMs;
        if (spareMs > 0 && idleMs < KeepOpenMs)
            return Math.Min(spareMs, KeepOpenMs - idleMs);
        shell.Pace.NoteDelay(shell.NowMs - shell.BeatAtMs - (ttlMs / HeartbeatPace.Calm), ttlMs, shell.NowMs);
        // Giving up costs the connection, and is of use only where another server can be asked.
        var timeout = clients.Length > 1 ? TimeoutFor(leftMs, ttlMs) : TimeSpan.FromMilliseconds(leftMs);
        var sentMs = shell.NowMs;
        return TryRenew(session, timeout) ? sentMs + (ttlMs / 8) - shell.NowMs : 100;
    }

    /// <summary>How long one server may take: another one has to have its turn.</summary>
    public static TimeSpan TimeoutFor(long leftMs, long ttlMs) =>
        TimeSpan.FromMilliseconds(Math.Max(100, Math.Min(leftMs / 2, ttlMs / 4)));

    private bool TryRenew(SessionId session, TimeSpan timeout)
    {
        try
        {
            var client = clients[current] ??= ((HttpChannel)servers[current]).CreateClient();
            // Timed before it is sent: the renewal it asks for cannot be older (R18).
            var number = shell.Drive((machine, now) => machine.HeartbeatSent(now));
            using var late = CancellationTokenSource.CreateLinkedTokenSource(stopped);
            late.CancelAfter(timeout);
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/api/v1/sessions/{session}/renewals");
            using var response = client.Send(request, late.Token);
            usedAtMs = shell.NowMs;
            if (response.StatusCode == HttpStatusCode.OK)
            {
                using var answer = JsonDocument.Parse(response.Content.ReadAsStream(late.Token));
                var ttlMs = answer.RootElement.GetProperty("ttlMs").GetInt64();
                return shell.Drive((machine, now) => machine.HeartbeatAcked(session, number, ttlMs, now));
            }
            // A server of a version that does not know the request, or a session that is over, of which the stream
            // tells.
            return response.StatusCode == HttpStatusCode.NotFound;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Whatever it is, the next server may answer; without any, the session ends as it would have.
            current = (current + 1) % clients.Length;
            return false;
        }
    }
}
