using Divvy.Packages.Tests.Programs;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Platforms;

/// <summary>A program that stores large values, compiled once for all its tests.</summary>
public sealed class BlobsProgram : IAsyncLifetime
{
    private readonly TempDirectory folder = new("blobs");

    public string Executable { get; private set; } = "";

    public async Task InitializeAsync() => Executable = await TestProgram.BuildAsync(folder, "Blobs");

    public Task DisposeAsync()
    {
        folder.Dispose();
        return Task.CompletedTask;
    }
}
