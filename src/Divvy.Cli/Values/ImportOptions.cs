namespace Divvy.Cli.Values;

/// <summary>The flags of <c>divvy values import</c>.</summary>
/// <param name="Pauses">The work of entities waits for the operator afterwards.</param>
/// <param name="IsAsStored">A file without a record of shapes has the numbers that the namespace stores.</param>
/// <param name="Scope">What happens to the entities that the file lacks.</param>
internal sealed record ImportOptions(bool Pauses, bool IsAsStored, ImportScope Scope);
