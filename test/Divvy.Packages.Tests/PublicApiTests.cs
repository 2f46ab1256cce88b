using System.ComponentModel;
using System.Reflection;

namespace Divvy.Packages.Tests;

/// <summary>What an application sees of Divvy.</summary>
public sealed class PublicApiTests
{
    [Fact]
    public void EveryLibrary_HasAPublicApiFile() =>
        Directory.GetDirectories(PackageFeed.Repository("src"))
            .Where(project => !File.Exists(Path.Combine(project, "PublicAPI.Shipped.txt")))
            .Select(Path.GetFileName)
            .ShouldBe(["Divvy.Cli", "Divvy.Commands", "Divvy.Entities.Generator", "Divvy.Lab", "Divvy.Sdk"], ignoreOrder: true);

    /// <summary>Other types of these libraries are public only for Divvy's own packages.</summary>
    [Theory]
    [InlineData("Divvy.Access", "AccessOptions")]
    [InlineData("Divvy.Consensus")]
    [InlineData("Divvy.Coordination", "NamespaceConfig")]
    [InlineData("Divvy.Store", "PeerTlsOptions")]
    [InlineData("Divvy.WebConsole", "_Imports")]
    public void InternalLibrary_ShowsOnlyItsSettings(string library, params string[] settings) =>
        VisibleIn(library).Except(settings).ShouldBeEmpty();

    [Fact]
    public void GeneratedMessages_AreHidden() =>
        VisibleIn("Divvy.Rpc").Intersect(["Event", "KeyValue", "Member", "PutRequest", "Role", "User"]).ShouldBeEmpty();

    private static IEnumerable<string> VisibleIn(string library) => Assembly.Load(library).ExportedTypes
        .Where(type => !type.IsNested && type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never)
        .Select(type => type.Name);
}
