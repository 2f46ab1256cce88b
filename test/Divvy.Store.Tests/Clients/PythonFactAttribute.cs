namespace Divvy.Store.Tests.Clients;

/// <summary>A fact that needs modules of Debian's Python; skipped, with the reason, without them.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PythonFactAttribute : FactAttribute
{
    public const string Python = "/usr/bin/python3";

    public PythonFactAttribute(params string[] modules)
    {
        if (Array.Find(modules, module => !Directory.Exists($"/usr/lib/python3/dist-packages/{module}")) is { } missing)
            Skip = $"NOT TESTED AGAINST A PYTHON CLIENT: Debian's module {missing} is missing (eng/install-peers.sh)";
    }
}
