namespace Divvy.StorageFormats.Shapes;

/// <summary>The member in which a type is used, directly or in a collection. The default stands for none, as in a state
/// that is a list.</summary>
/// <param name="Owner">The name of a class or struct.</param>
/// <param name="Member">A member of that, or the discriminator of a derived type.</param>
internal readonly record struct Position(string? Owner, string? Member);
