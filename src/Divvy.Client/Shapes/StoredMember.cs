namespace Divvy.Client.Shapes;

/// <summary>A parameter of a method, or a member of a declared exception.</summary>
/// <param name="Name">Its name in the code.</param>
/// <param name="Type">Null: Divvy serializes it itself.</param>
/// <param name="IsRequired">It is a parameter without a default value.</param>
/// <param name="TupleNames">The names of the elements of the tuples in its type.</param>
internal sealed record StoredMember(string Name, Type? Type, bool IsRequired, string TupleNames = "");
