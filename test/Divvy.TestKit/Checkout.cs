namespace Divvy.TestKit;

/// <summary>The checkout that the tests were built in.</summary>
public static class Checkout
{
    /// <summary>The directory of the solution file.</summary>
    public static string Root => Path.GetDirectoryName(Find("Divvy.slnx"))!;

    /// <summary>Finds a file or directory in the nearest directory above the test assembly that has it.</summary>
    public static string Find(string path)
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            var candidate = Path.Combine(at.FullName, path);
            if (Path.Exists(candidate))
                return candidate;
        }

        throw new FileNotFoundException($"{path} is in no folder above {AppContext.BaseDirectory}");
    }
}
