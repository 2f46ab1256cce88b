namespace Divvy.StorageFormats.Shapes;

/// <summary>Finds what is wrong with the value that a member gets if the JSON lacks it; null: nothing.</summary>
/// <param name="type">A type of the build.</param>
/// <param name="member">The stored name of its member.</param>
internal delegate DifferenceKind? DefaultCheck(TypeShape type, string member);
