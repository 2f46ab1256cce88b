using Divvy.Client.Calls.Json;

namespace Divvy.Client.Storage;

/// <summary>Names members that were removed from a type on purpose. A stored value loses them when it is next written.
/// Other members that the type lacks are kept, because a newer version of the application might have written them.
/// </summary>
/// <remarks>Do not list the former name of a renamed member: its value would be dropped instead of being migrated.
/// A removed member of an enum is read as a value that the enum does not define.</remarks>
/// <param name="names">The former names of the properties or fields, in C# or in JSON. Case is ignored.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum, AllowMultiple = true)]
public sealed class RemovedMembersAttribute(params string[] names) : Attribute, IRemovedMembers
{
    /// <summary>The former names of the members.</summary>
    public IReadOnlyList<string> Names { get; } = names;
}
