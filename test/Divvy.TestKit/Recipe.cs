using System.Text.RegularExpressions;

namespace Divvy.TestKit;

/// <summary>Finds the commands of the manual, for tests that run them.</summary>
public static partial class Recipe
{
    /// <summary>The code blocks between a heading and the next one, without their indentation.</summary>
    public static string[] Under(string heading, string page = "docs/operate/backup.md")
    {
        var text = File.ReadAllText(Path.Combine(Checkout.Root, page)).ReplaceLineEndings("\n");
        var section = text.Split($"# {heading}\n")[1].Split("\n##")[0];
        return [.. Block().Matches(section).Select(block => block.Groups[2].Value.Replace($"\n{block.Groups[1].Value}", "\n").Trim())];
    }

    [GeneratedRegex(@"( *)```\w+(\n.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();
}
