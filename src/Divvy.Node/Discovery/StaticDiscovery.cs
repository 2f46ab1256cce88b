namespace Divvy.Node.Discovery;

/// <summary>A list that never changes: the only kind of which every node counts the same majority.</summary>
internal sealed class StaticDiscovery(IReadOnlyList<string> addresses) : INodeDiscovery
{
    public IReadOnlyList<string> Addresses => addresses;

    public static string[] Split(string list) =>
        list.Split([',', ';', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    public ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken) => new(addresses);
}
