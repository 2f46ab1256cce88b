using System.Text;
using Divvy.Client.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Runs code in the turns of a <see cref="Shelf"/>, and looks at what is stored.</summary>
internal static class Shelves
{
    public static EntityRef<Shelf> Shelf(this World world, string key) => world.ClientFor(key).Get<Shelf>(key);

    public static async Task<T> AskAsync<T>(this World world, string key, Func<Shelf, Task<T>> run, bool isReadOnly = true)
    {
        T result = default!;
        var name = world.ShelfCode.Add(async shelf =>
        {
            result = await run(shelf);
            return "";
        });
        await (isReadOnly ? world.Shelf(key).ReadAsync(name) : world.Shelf(key).WriteAsync(name));
        world.ShelfCode.TryRemove(name, out _);
        return result;
    }

    public static Task ChangeAsync(this World world, string key, Func<Shelf, Task> run) => world.AskAsync(
        key,
        async shelf =>
        {
            await run(shelf);
            return true;
        },
        isReadOnly: false);

    public static Task DoAsync(this World world, string key, Action<Shelf> run) => world.ChangeAsync(key, shelf =>
    {
        run(shelf);
        return Task.CompletedTask;
    });

    /// <summary>All values in the engine, as an export reads them.</summary>
    public static async Task<List<StateEntry>> ExportAsync(this World world)
    {
        List<StateEntry> all = [];
        foreach (var shard in world.Cluster.Instances.SelectMany(one => one.Services.GetRequiredKeyedService<OpenShards>(World.Space).All))
        {
            var from = "";
            do
            {
                var page = await shard.ScanAsync(from, default);
                all.AddRange(page.Entries);
                from = page.Next;
            }
            while (from is not "");
        }

        return all;
    }

    /// <summary>The names of the values that contain a text.</summary>
    public static async Task<List<string>> SearchAsync(this World world, string text) =>
        [.. (await world.ExportAsync()).Where(one => Encoding.UTF8.GetString(one.Value!.Value.Span).Contains(text, StringComparison.Ordinal)).Select(one => $"{one.Key}")];
}
