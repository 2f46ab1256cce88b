namespace Microsoft.CodeAnalysis;

// Tells the compiler to hide a type from all other assemblies, even from those that see its internals.
internal sealed partial class EmbeddedAttribute : Attribute;
