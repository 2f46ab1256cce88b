using System.Xml.Linq;

namespace Divvy.Packages.Tests;

/// <summary>The script <c>./divvy</c>, which builds and precompiles the command.</summary>
public sealed class CommandScriptTests
{
    /// <summary>A library disappears from the output when the framework takes it over.</summary>
    [Fact]
    public void EveryLibraryThatItPrecompiles_IsInTheCommandsOutput()
    {
        var targets = XDocument.Load(PackageFeed.Repository("eng/PrecompileCommand.targets"));
        var libraries = targets.Descendants("CommandAssembly").Single().Attribute("Include")!.Value.Split(';', StringSplitOptions.TrimEntries);

        libraries.Where(library => !File.Exists(Path.Combine(Stage.PortableAssemblies, $"{library}.dll"))).ShouldBeEmpty();
    }
}
