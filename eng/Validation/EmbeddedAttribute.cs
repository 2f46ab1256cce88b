namespace Microsoft.CodeAnalysis;

/// <summary>Tells the compiler to hide a type from all other assemblies, even from those that see its internals.
/// </summary>
internal sealed partial class EmbeddedAttribute : Attribute;
