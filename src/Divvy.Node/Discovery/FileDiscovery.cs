namespace Divvy.Node.Discovery;

/// <summary>The addresses in a file, read each time; <c>#</c> begins a comment.</summary>
internal sealed class FileDiscovery(string path) : INodeDiscovery
{
    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        var lines = await File.ReadAllLinesAsync(path, cancellationToken);
        return [.. lines.SelectMany(line => StaticDiscovery.Split(line.Split('#')[0]))];
    }
}
