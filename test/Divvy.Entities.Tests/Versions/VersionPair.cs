namespace Divvy.Entities.Tests.Versions;

/// <summary>One entry of testdata/changes.txt.</summary>
internal sealed class VersionPair(ILookup<string, string> lines)
{
    private const string DefaultVersion = "public record Item(int Cents); | new(n) | x.Cents";

    public enum Outcome
    {
        /// <summary>Both versions run together, in either order.</summary>
        Harmless,

        /// <summary>Both run together, but the first is rejected once the second has run alone.</summary>
        NoRollback,

        /// <summary>The second is rejected until the first has stopped, and then the first is rejected.</summary>
        StopFirst,

        /// <summary>The second is always rejected.</summary>
        Rejected,
    }

    public static Dictionary<string, VersionPair> All { get; } = ReadFile("changes.txt").Split("\n\n").Skip(1)
        .Select(entry => entry.Trim().Split('\n'))
        .ToDictionary(entry => entry[0], entry => new VersionPair(entry.Skip(1).Select(line => line.Split(' ', 2)).ToLookup(line => line[0], line => line[1])));

    public Outcome Expected => Enum.Parse<Outcome>(lines["is"].Single().Split(' ')[0]);

    public string Message => lines["is"].Single().Split(' ', 2)[1];

    /// <summary>Whether it changes the type that all places have.</summary>
    public bool ChangesItem => !lines["edit"].Any();

    public CompiledVersion Old => CompiledVersion.Of(SourceOf(OldParts, ""));

    public CompiledVersion New
    {
        get
        {
            var source = SourceOf(lines["new"].SingleOrDefault(OldParts), lines["declare"].SingleOrDefault(""));
            foreach (var edit in lines["edit"].Select(line => line.Split(" ==> ")))
            {
                source.ShouldContain(edit[0], Case.Sensitive);
                source = source.Replace(edit[0], edit[1]);
            }
            return CompiledVersion.Of(source);
        }
    }

    private string OldParts => lines["old"].SingleOrDefault(DefaultVersion);

    private static string ReadFile(string name) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Versions", "testdata", name)).ReplaceLineEndings("\n");

    private static string SourceOf(string version, string declaration)
    {
        var parts = version.Split(" | ");
        return ReadFile("application.txt").Replace("<<types>>", parts[0]).Replace("<<make>>", parts[1]).Replace("<<show>>", parts[2])
            .Replace("<<declare>>", declaration);
    }
}
