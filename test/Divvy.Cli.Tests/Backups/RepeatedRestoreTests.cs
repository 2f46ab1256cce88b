using Divvy.TestKit;

namespace Divvy.Cli.Tests.Backups;

/// <summary>The same backup is restored twice with the same command.</summary>
[Trait("Category", "Slow")]
public sealed class RepeatedRestoreTests
{
    [InstalledFact("bash")]
    public async Task Servers_OfWhichSomeWereMissed_ExitUntilAllAreRestored()
    {
        await using var servers = new MemberProcesses();
        var peers = $"--peers={string.Join(',', MemberProcesses.All.Select(one => $"game-{one}=http://127.0.0.1:{servers.RaftPorts[one]}"))}";
        await StartAllAsync();
        await servers.WriteAsync("saved");
        await servers.RunAsync($"divvy store snapshot save backup.db --endpoints {servers.Admin(0)}");
        await RestoreAsync(0, 1, 2);
        await StartAllAsync();
        await servers.WaitForPublicationAsync();
        await servers.WriteAsync("later");
        (await servers.ReadAsync(2)).ShouldBe("later");

        await RestoreAsync(0, 1);
        Start(2);

        // One at a time, because two would elect a leader if they met first.
        foreach (var server in (int[])[0, 1])
        {
            Start(server);
            await servers.WaitForLineAsync(server, "game-2 still runs on the data of the earlier restore");
            (await servers.WaitForExitAsync(server)).ShouldNotBe(0);
        }

        await RestoreAsync(2);
        await StartAllAsync();
        (await servers.ReadAsync(2)).ShouldBe("saved");

        await RestoreAsync(0);
        await servers.RunAsync("rm -r game-1 game-2");
        Start(0);
        await servers.WaitForLineAsync(0, "No connection to member");
        await servers.WaitForReadinessAsync(false, 0);
        (await servers.RunAsync($"divvy store snapshot save stale.db --endpoints {servers.Admin(0)} 2>&1")).ShouldContain("has no leader");
        Start(1);
        await servers.WaitForLineAsync(1, "the peer game-0 is a member of cluster");

        void Start(params int[] some) => Array.ForEach(some, one => servers.StartServer(one, peers, $"--data-dir={servers.Volume(one)}"));

        Task StartAllAsync()
        {
            Start(MemberProcesses.All);
            return servers.WaitForReadinessAsync(true, MemberProcesses.All);
        }

        async Task RestoreAsync(params int[] some)
        {
            await servers.KillAsync(MemberProcesses.All);
            foreach (var one in some)
                await servers.RunAsync($"rm -r game-{one}; divvy store restore backup.db --name game-{one} {peers} --data-dir game-{one}");
        }
    }

    [InstalledFact("bash")]
    public async Task SingleMember_IsAnotherClusterEachTime()
    {
        await using var servers = new MemberProcesses();
        servers.StartServer(0, $"--peers=game-0=http://127.0.0.1:{servers.RaftPorts[0]}", $"--data-dir={servers.Volume(0)}");
        await servers.WaitForReadinessAsync(true, 0);
        await servers.RunAsync($"divvy store snapshot save backup.db --endpoints {servers.Admin(0)}");

        var first = await servers.RunAsync("divvy store restore backup.db --data-dir restored");
        var second = await servers.RunAsync("rm -r restored; divvy store restore backup.db --data-dir restored");

        ClusterIn(second).ShouldNotBe(ClusterIn(first));

        static string ClusterIn(string output) => output.Split("cluster ")[1].Split(' ', ',', '.')[0];
    }
}
