namespace Divvy.Tidy.Tests;

/// <summary>The layers of Divvy.Client, as docs/design/architecture.md draws them. A file names only types of its own layer
/// and of lower ones.</summary>
public sealed class ClientLayerTests
{
    /// <summary>The folders of each layer, from the lowest up. The project's own files count as the folder "".</summary>
    private static readonly string[][] Layers =
    [
        ["", "CacheLeases", "Connections", "Framing", "HotKeys", "IO", "Metering", "Overload", "Peers", "Servers", "Tunnels"],
        ["Http", "Listing", "Routing"],
        ["Containment", "Hosting", "Requests"],
        ["Calls"],
        ["Shapes", "Storage/Contract", "Storage/Leases"],
        ["Storage/Changes"],
        ["Storage/Memory"],
        ["Storage/Engines", "Storage/Transactions"],
        ["Storage/Admission", "Storage/Shards"],
        ["Storage", "Storage/Operators"],
        ["AspNetCore"],
        ["Registration"],
    ];

    private static readonly SourceFile[] Files = [.. Repository.Sources.Where(file => file.Project == "Divvy.Client")];

    [Fact]
    public void Folders_All_AreInALayerAndOnTheArchitecturePage()
    {
        var folders = Files.Select(FolderOf).Distinct().ToList();
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs/design/architecture.md"));

        folders.ShouldBe(Layers.SelectMany(layer => layer), ignoreOrder: true);
        folders.Where(folder => folder != "" && !page.Contains($"`{folder}`", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    [Fact]
    public void Files_Types_AreOfNoHigherLayer()
    {
        var homes = Files.SelectMany(file => file.Types, (file, type) => (type, file)).ToLookup(one => one.type, one => one.file);

        var upwards =
            from file in Files
            from name in file.Names.Where(name => !NamespaceMap.IsMember(name)).Select(name => name.Identifier.ValueText).Distinct()
            let visible = homes[name].Where(home => file.Namespaces.Contains(home.Namespace)).ToList()
            where visible.Count > 0 && visible.All(home => LayerOf(home) > LayerOf(file))
            select $"{file.Path} names {visible[0].Path}";

        upwards.ShouldBeEmpty();
    }

    private static string FolderOf(SourceFile file) => file.Path.Split('/') switch
    {
        [_, _, "Storage", var part, _] => $"Storage/{part}",
        [_, _, var folder, _, ..] => folder,
        _ => "",
    };

    private static int LayerOf(SourceFile file) => Array.FindIndex(Layers, layer => layer.Contains(FolderOf(file)));
}
