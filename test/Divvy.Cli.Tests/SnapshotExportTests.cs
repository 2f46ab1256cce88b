using Divvy.TestKit;

namespace Divvy.Cli.Tests;

[Trait("Category", "Slow")]
public sealed class SnapshotExportTests
{
    [Theory]
    [InlineData("root\n", 2, "line 1 of")]
    [InlineData("a:b\r\n\r\na:c\r\n", 2, "line 3 of")]
    [InlineData(null, 1, "is denied")]
    public async Task Export_PasswordsThatCannotBeRead_NamesTheCause(string? text, int exitCode, string cause)
    {
        using var folder = new TempDirectory();
        await File.WriteAllTextAsync(folder.File("file"), text);

        await using var export = DivvyProcess.Start(
            "store", "snapshot", "export", folder.File("file"), folder.File("etcd.db"),
            "--passwords", text is null ? folder.Path : folder.File("file"));

        (await export.WaitForExitAsync()).ShouldBe(exitCode);
        export.Lines.ShouldHaveSingleItem().ShouldContain(cause);
    }
}
