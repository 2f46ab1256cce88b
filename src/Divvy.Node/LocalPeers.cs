using System.Security.Cryptography;
using System.Text;
using Divvy.Node.Clustering;
using Divvy.Node.Discovery;
using Divvy.Node.Life;

namespace Divvy.Node;

/// <summary>Finds the nodes with default settings by the addresses in their directories. See <see cref="LocalSlot"/>.
/// It only reads.</summary>
/// <param name="Root">The full path of the directory that they share.</param>
/// <param name="First">The name of the first subdirectory.</param>
internal sealed record LocalPeers(string Root, int First) : INodeDiscovery
{
    public const string AddressFile = "address";

    /// <summary>False: it lists only the first node.</summary>
    public bool ListsAll { get; init; }

    /// <summary>Identifies the shared directory without revealing its path.</summary>
    public string Home => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Root)), 0, 8);

    public ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken) =>
        ValueTask.FromResult<IReadOnlyList<string>>(
        [
            .. from path in Directory.Exists(Root) ? Directory.GetDirectories(Root) : []
               let number = int.TryParse(Path.GetFileName(path), out var parsed) ? parsed : -1
               where number >= First && number < First + (ListsAll ? PeerBook.MaxAddresses : 1)
               where Path.GetFileName(path) == $"{number}"
               orderby number
               select AddressOf(number),
        ]);

    public string DirectoryOf(int number) => Path.Combine(Root, $"{number}");

    /// <summary>Earlier versions write no address, and always listen on the port of their directory.</summary>
    private string AddressOf(int number) =>
        Path.Combine(DirectoryOf(number), AddressFile) is var path && File.Exists(path)
        && File.ReadAllText(path) is var address && NodeAddress.IsOne(address)
            ? address
            : $"127.0.0.1:{number}";
}
