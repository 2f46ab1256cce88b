namespace Divvy.Cli.Tests;

/// <summary>Labs run after the project's other tests. They start many processes at once, and find ports free some time
/// before those take them.</summary>
[CollectionDefinition(nameof(AloneCollection), DisableParallelization = true)]
public sealed class AloneCollection;
