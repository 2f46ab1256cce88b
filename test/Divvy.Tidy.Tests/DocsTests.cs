using System.Text.RegularExpressions;

namespace Divvy.Tidy.Tests;

/// <summary>The manual stays connected and in standard terms.</summary>
public sealed partial class DocsTests
{
    private static readonly string[] Pages = [.. Repository.Files("*.md").Where(path => path.StartsWith("docs/"))];

    [Fact]
    public void EveryLink_LeadsToAFileAndAHeading() =>
        (from path in Repository.Files("*.md")
         from Match link in Link().Matches(Read(path))
         let target = link.Groups[1].Value
         where !target.Contains("://") && !Exists(target.StartsWith('#') ? path + target : Path.Combine(Path.GetDirectoryName(path)!, target))
         select $"{path}: {target}").ShouldBeEmpty();

    [Fact]
    public void EveryPage_NamedInCodeOrAReadme_Exists() =>
        (from path in new[] { "*.cs", "*.razor", "*.csproj", "*.yml", "*.yaml", "*.service", "*.sh", "*.md" }.SelectMany(Repository.Files)
         where !path.Contains("/8242bbb/")
         from Match page in PagePath().Matches(Read(path))
         where !Exists(page.Value)
         select $"{path}: {page.Value}").ShouldBeEmpty();

    [Fact]
    public void Index_LinksEveryPage() =>
        Pages.Where(page => page.Count(letter => letter == '/') == 2 && !Read("docs/README.md").Contains($"({page["docs/".Length..]})"))
            .ShouldBeEmpty();

    /// <summary>Quoted code and messages are exempt.</summary>
    [Fact]
    public void Prose_UsesStandardTerms() =>
        (from path in Pages.Concat(["README.md", "CHANGELOG.md"])
         from Match word in NonstandardTerm().Matches(Code().Replace(Read(path), ""))
         select $"{path}: {word.Value}").ShouldBeEmpty();

    /// <summary>Only the changelog says which commit a release is.</summary>
    [Fact]
    public void Releases_AreNamedByVersion() =>
        (from path in Pages.Append("README.md")
         from Match commit in CommitName().Matches(Code().Replace(Read(path), ""))
         select $"{path}: {commit.Value}").ShouldBeEmpty();

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    private static bool Exists(string target)
    {
        var (path, anchor) = (Path.Combine(Repository.Root, target.Split('#')[0]), target.Split('#').ElementAtOrDefault(1));
        return anchor is null
            ? Path.Exists(path)
            : File.Exists(path) && File.ReadLines(path).Any(line => line.StartsWith('#')
                && Punctuation().Replace(line.TrimStart('#', ' '), "").Replace(' ', '-').Equals(anchor, StringComparison.OrdinalIgnoreCase));
    }

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<![\w/.])docs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex PagePath();

    [GeneratedRegex(@"\b(?=\w*[a-f])(?=\w*\d)[0-9a-f]{7,8}\b")]
    private static partial Regex CommitName();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();

    [GeneratedRegex(@"```.*?```|`[^`]*`", RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex(
        @"\b(goes before|answer(s|ed)?|sen[dt]s? on|repeatable(?! reads)|under way|lets? go|takes? up a shard|anew|mend(s|ed)?|verbs?|lends?|sick|folders?)\b",
        RegexOptions.IgnoreCase)]
    private static partial Regex NonstandardTerm();
}
