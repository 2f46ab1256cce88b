using System.Text.RegularExpressions;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Reads the documentation.</summary>
internal static class Page
{
    public static string Text(string path) => File.ReadAllText(PackageFeed.Repository(path));

    public static string[] Blocks(string path, string language) =>
        [.. Regex.Matches(Text(path), $"```{language}\n(.*?)```", RegexOptions.Singleline).Select(block => block.Groups[1].Value)];
}
