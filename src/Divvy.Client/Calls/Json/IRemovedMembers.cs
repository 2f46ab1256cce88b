namespace Divvy.Client.Calls.Json;

/// <summary>An attribute that names the members which were removed from a type on purpose.</summary>
internal interface IRemovedMembers
{
    IReadOnlyList<string> Names { get; }
}
