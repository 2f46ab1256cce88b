namespace Divvy.Lab.Tests;

/// <summary>Tests that close a port and take it again. A process that another test starts holds a copy of every socket
/// for a moment.</summary>
[CollectionDefinition(nameof(AloneCollection), DisableParallelization = true)]
public sealed class AloneCollection;
