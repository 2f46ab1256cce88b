using Divvy.Packages.Tests.Programs;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Upgrades;

/// <summary>The ledger, a program that was written against 8242bbb, compiled once for all its tests.</summary>
public sealed class LedgerProgram : IAsyncLifetime
{
    private readonly TempDirectory folder = new("ledger");

    /// <summary>The executable, with the libraries of this checkout.</summary>
    public string Current { get; private set; } = "";

    public async Task InitializeAsync() => Current = await TestProgram.BuildAsync(folder, "Ledger");

    public Task DisposeAsync()
    {
        folder.Dispose();
        return Task.CompletedTask;
    }
}
