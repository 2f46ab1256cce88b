namespace Divvy.Programs.Recording;

/// <summary>Whose entities the projected table of one class holds.</summary>
/// <param name="Name">The owner; null: none is recorded.</param>
/// <param name="Version">The highest version.</param>
public sealed record TableOwner(string? Name, long Version);
