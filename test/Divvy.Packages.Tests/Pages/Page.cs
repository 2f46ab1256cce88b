using System.Text.RegularExpressions;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Reads the documentation.</summary>
internal static class Page
{
    public static string Text(string path) => File.ReadAllText(PackageFeed.Repository(path));

    public static string[] Blocks(string path, string language) =>
        [.. Blocks(path).Where(block => block.Language == language).Select(block => block.Code)];

    public static IEnumerable<(string Language, string Code)> Blocks(string path) =>
        Regex.Matches(Text(path), @"^```(\w*)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)
            .Select(block => (block.Groups[1].Value, block.Groups[2].Value));
}
