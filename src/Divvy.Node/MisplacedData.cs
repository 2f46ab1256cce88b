using Divvy.Node.Life;
using Divvy.Server;
using Divvy.Store;
using Microsoft.Extensions.Logging;

namespace Divvy.Node;

/// <summary>Keeps a node whose data was moved wrongly, or not at all, from starting empty in silence.</summary>
internal static class MisplacedData
{
    /// <summary>A default directory lies this deep in the directory that contains <c>divvy-data</c>.</summary>
    private const int MaxDepth = 3;

    /// <summary>Call it before the node opens its directory.</summary>
    /// <param name="directory">The configured directory.</param>
    /// <param name="defaultRoot">Where the nodes of the service keep their data without that setting.</param>
    /// <param name="logger">Gets the warning.</param>
    /// <exception cref="ShardServerException">The directory has no node, but one of its subdirectories does.
    /// </exception>
    public static void Check(string directory, string defaultRoot, ILogger logger)
    {
        if (File.Exists(Path.Combine(directory, NodeIdentity.FileName)) || EmbeddedStore.HoldsMember(directory))
            return;
        if (FindNodes(directory, MaxDepth).FirstOrDefault(IsDefault) is { } nested)
        {
            throw new ShardServerException(
                ServerProblem.Setting,
                $"DataDirectory {directory} has no data of a node, but {nested} does. Set DataDirectory to that, or to"
                    + " an empty directory for a new node.",
                settings: nameof(ShardNodeOptions.DataDirectory));
        }

        var beside = FindNodes(defaultRoot, depth: 1).Where(IsDefault).Concat(FindNodes(directory, depth: 1));
        if (beside.FirstOrDefault() is { } former)
            logger.StartsBesideData(directory, Path.GetFullPath(former));
    }

    /// <summary>A default directory is named after its port. Any other can have been set aside on purpose.</summary>
    private static bool IsDefault(string directory) => Path.GetFileName(directory).All(char.IsAsciiDigit);

    private static IEnumerable<string> FindNodes(string root, int depth)
    {
        if (!Directory.Exists(root))
            return [];
        var search = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = depth };
        return Directory.EnumerateFiles(root, NodeIdentity.FileName, search)
            .Select(file => Path.GetDirectoryName(file)!)
            .Where(EmbeddedStore.HoldsMember);
    }
}
