namespace Divvy.Deadly;

/// <summary>Ends the process in the work of a key, while a directory has a file with the key's name. The file says how.</summary>
public sealed class Bugs(string directory)
{
    public const string Prefix = "deadly-";

    public bool Has(string key) => File.Exists(Path.Combine(directory, key));

    /// <summary>Returns the key, if it returns.</summary>
    public string Pass(string key)
    {
        if (!key.StartsWith(Prefix, StringComparison.Ordinal) || !Has(key))
            return key;
        var bug = File.ReadAllText(Path.Combine(directory, key));
        if (bug is "overflow")
            Console.WriteLine(DepthOf(key));
        if (bug is "failfast")
            Environment.FailFast(key);
        for (List<byte[]> kept = []; bug is "memory";)
            kept.Add([.. Enumerable.Repeat((byte)1, 1 << 20)]);
        Console.WriteLine($"{key} has run");
        return key;
    }

    private static int DepthOf(string name) => name.Length == 0 ? 0 : 1 + (DepthOf(name) * name.Length);
}
