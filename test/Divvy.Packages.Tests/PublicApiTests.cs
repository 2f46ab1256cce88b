using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using Divvy.Packages.Tests.Upgrades;
using Divvy.TestKit;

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

    /// <summary>The build checks that the files match the code, but lets a member of PublicAPI.Unshipped.txt disappear.</summary>
    [ReleasedFact(ClubProgram.Release)]
    public async Task Members_OfTheReleaseWithEntities_AreAllThere()
    {
        var released = await MembersAsync(ClubProgram.Release);
        var today = await MembersAsync();

        released.Count.ShouldBeGreaterThan(1000);
        released.Except(today).Where(member => !IsInherited(member)).ShouldBeEmpty();

        // Three records now share a base. The compiler and the runtime find a member there too.
        bool IsInherited(string member) => today.Contains($"override {member}") || today.Contains(Regex.Replace(
            member, @"^Divvy\.Coordination\.\w+\.Namespace(Config|Create|Change)\.", "Divvy.Coordination.Layout.NamespaceTuning."));

        static async Task<List<string>> MembersAsync(params string[] commit) =>
        [
            .. (await ChildProcess.RunAsync(
                "git", ["-C", PackageFeed.Repository("."), "grep", "-h", "^[^#]", .. commit, "--", "src/*/PublicAPI.*.txt"])).Split('\n'),
        ];
    }

    /// <summary>Other types of these libraries are public only for Divvy's own packages.</summary>
    [Theory]
    [InlineData("Divvy.Access", "AccessOptions")]
    [InlineData("Divvy.Consensus")]
    [InlineData("Divvy.Coordination")]
    [InlineData("Divvy.Ownership", "NamespaceConfig")]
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
