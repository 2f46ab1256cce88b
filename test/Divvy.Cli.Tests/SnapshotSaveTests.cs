using Divvy.Commands.Output;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests;

public sealed class SnapshotSaveTests
{
    [Fact]
    public async Task Save_ToANewFile_IsForItsOwnerOnly()
    {
        using var directory = new TempDirectory();
        var options = new ShardServerOptions
        {
            Listen = ListenAddress.Loopback(FreePort.Probe()),
            HasHttp = false,
            Store = { DataDirectory = directory.File("data") },
        };
        await using var server = await ShardServer.StartAsync(options, NullLoggerFactory.Instance, default);
        var (console, path) = (new CapturedConsole(), directory.File("backup.db"));
        string[] save = ["store", "snapshot", "save", path, "--endpoints", $"{options.Listen}"];

        (await console.RunAsync(save)).ShouldBe(ExitCode.Ok, console.Error);

        if (!OperatingSystem.IsWindows())
            File.GetUnixFileMode(path).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        console.Output.ShouldContain($"{new FileInfo(path).Length} bytes");
        (await console.RunAsync("store", "snapshot", "status", path)).ShouldBe(ExitCode.Ok, console.Error);
        (await console.RunAsync(save)).ShouldBe(ExitCode.Conflict);
        Directory.GetFiles(directory.Path).ShouldBe([path]);
    }
}
