using System.Diagnostics.CodeAnalysis;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary>An import takes a whole export, and replaces whole collections.</summary>
[Trait("Category", "Slow")]
public sealed class WholeImportTests
{
    [Fact]
    public async Task Import_OfAnExportThatIsCutOrDoubled_WritesNothing()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2", "a");
        string[] values = [.. Enumerable.Range(0, 2500).Select(number => $$"""{"key":"k{{number}}","value":1}""")];
        string[] whole = ["""{"export":"begin"}""", .. values, """{"export":"end","values":2500}"""];

        foreach (var lines in new[] { whole[..^1], [.. whole, .. whole] })
        {
            await cluster.ImportAsync(lines, ExitCode.Usage);
            await cluster.RunAsync("values import - --pause", ExitCode.Usage, string.Join('\n', lines));
        }

        (await cluster.ExportAsync()).ShouldBeEmpty();
        (await cluster.RunAsync("ns list")).ShouldNotContain("paused");
        (await cluster.ImportAsync(whole)).ShouldNotContain("Warning");
        (await cluster.ImportAsync(values)).ShouldContain("Warning: the file does not say whether it is complete");
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 101)]
    public async Task Import_OverACollectionThatHasChanged_LeavesOnlyItsOwnPages(bool isCleared, int moreKeys)
    {
        await using var cluster = await StartAsync();
        var entities = (await cluster.AddInstanceAsync("a")).Services.GetRequiredService<EntityClient>();
        await Task.WhenAll(Enumerable.Range(0, moreKeys).Select(number => entities.Get<Shelf>($"{number}").AddAsync("books", 1)));
        var shelf = entities.Get<Shelf>("ann");
        await shelf.AddAsync("books", 100);
        var export = await CollectionsAsync(cluster);
        await shelf.AddAsync("others", 100);
        var expected = await CollectionsAsync(cluster);
        await shelf.AddAsync("books", 100);
        // The pause keeps the sweep of the cleared pages, which the import brings back, pending.
        await cluster.RunAsync("ns pause default");
        if (isCleared)
            await shelf.ClearAsync("books");
        await shelf.AddAsync("books", 100);

        await cluster.ImportAsync(export);

        (await CollectionsAsync(cluster)).ShouldBe(expected, ignoreOrder: true);
        (await cluster.RunAsync("ns resume default")).ShouldBe("Resumed.");
        (await shelf.AddAsync("books", 100)).ShouldBe(200);
        (await shelf.AddAsync("others", 0)).ShouldBe(100);
    }

    [Fact]
    public async Task Import_OfAClearedOrIncompleteCollection_LeavesNoRootWithoutPages()
    {
        await using var cluster = await StartAsync();
        var shelf = (await cluster.AddInstanceAsync("a")).Services.GetRequiredService<EntityClient>().Get<Shelf>("ann");
        await shelf.AddAsync("books", 100);
        var filled = await CollectionsAsync(cluster);
        (await cluster.ImportAsync(filled.Where(line => !line.Contains("/page:")), ExitCode.Usage)).ShouldContain("lacks pages");
        await cluster.RunAsync("ns pause default");
        await shelf.ClearAsync("books");
        var cleared = await CollectionsAsync(cluster);
        await cluster.ImportAsync(filled);

        await cluster.ImportAsync(cleared);

        await cluster.RunAsync("ns resume default");
        await Eventually.HoldsAsync(async () => (await CollectionsAsync(cluster)).ShouldNotContain(line => line.Contains("/page:")));
        (await shelf.AddAsync("books", 0)).ShouldBe(0);
    }

    private static async Task<string[]> CollectionsAsync(ValueCluster cluster)
    {
        var rows = (await cluster.RunAsync("values list --limit 1000 -o json")).Split('\n').Select(row => row.Trim(' ', ','));
        return [.. rows.Where(row => row.Contains("/page:") || row.Contains("/items:") || row.Contains("/trash:"))];
    }

    private static async Task<ValueCluster> StartAsync()
    {
        var cluster = await ValueCluster.StartAsync("--shards 2 --session-ttl 10s");
        cluster.ConfigureServices = services => services.AddEntity<Shelf>();
        return cluster;
    }
}

[SuppressMessage("Divvy", "DIVVY016", Justification = "Tests choose the names.")]
public sealed class Shelf : Entity
{
    /// <summary>Returns how many items it can read afterwards.</summary>
    public async Task<int> Add(string name, int count)
    {
        var items = GetDictionary<Guid, string>(name);
        for (var number = 0; number < count; number++)
            await items.SetAsync(Guid.NewGuid(), new string('x', 200));
        return (await items.ToListAsync()).Count;
    }

    public Task Clear(string name) => GetDictionary<Guid, string>(name).ClearAsync();
}
