using Divvy.Coordination.Admin;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Cli.Values;

/// <summary>The structure of one key's collections, in a file or in the store, without their items. Pure.</summary>
/// <remarks>A collection is a root and a tree of pages. When it is cleared, a trash value takes the root's place until
/// the pages are deleted.</remarks>
internal sealed class KeyCollections
{
    private readonly Dictionary<string, (long Tree, long[] Children)> roots = [];
    private readonly Dictionary<string, long> trashedTrees = [];
    private readonly Dictionary<string, long[]> pageChildren = [];

    /// <summary>Whether there is more than roots, which an import replaces whole.</summary>
    public bool HasPages => pageChildren.Count > 0 || trashedTrees.Count > 0;

    /// <summary>Whether a value decides about the pages of a tree.</summary>
    public static bool IsRootOrTrash(string name) =>
        ValueNames.Parse(name)?.Kind is ValueKind.Items or ValueKind.Trash;

    /// <summary>What the names of the pages of a root or trash value begin with; null: it is neither.</summary>
    public static string? TreeOf(ValueView value)
    {
        if (!IsRootOrTrash(value.Name))
            return null;
        var alone = new KeyCollections();
        alone.Add(value);
        var trees = alone.roots.Values.Select(root => root.Tree).Concat(alone.trashedTrees.Values);
        return trees.Select(PrefixOf).FirstOrDefault();
    }

    /// <summary>Ignores a value that is no part of a collection.</summary>
    public void Add(ValueView value)
    {
        try
        {
            var kind = ValueNames.Parse(value.Name)?.Kind;
            if (Bookkeeping.IsPage(value.Name))
                pageChildren[value.Name] = [.. ItemPage.Parser.ParseFrom(value.Bytes).Children];
            if (kind == ValueKind.Trash)
                trashedTrees[value.Name] = Trash.Parser.ParseFrom(value.Bytes).Tree;
            if (kind == ValueKind.Items && CollectionRoot.Parser.ParseFrom(value.Bytes) is var root)
                roots[value.Name] = (root.Tree, [.. root.Page?.Children ?? []]);
        }
        catch (InvalidProtocolBufferException)
        {
            // An import is how such a value is repaired.
        }
    }

    /// <summary>The name of a root that lacks some of its pages; null: none does.</summary>
    public string? FindIncomplete() =>
        roots.Keys.FirstOrDefault(name => !IsWhole(roots[name].Tree, roots[name].Children));

    /// <summary>Whether a file replaces a collection or a tree of these stored ones.</summary>
    public bool IsChangedBy(KeyCollections file) => ReplacedTrees(file).Count > 0;

    /// <summary>The names of the stored values that must not outlast the import of a file.</summary>
    public List<string> FindLeftovers(KeyCollections file)
    {
        // Such a trash value would delete imported pages, and such a root would lose its pages.
        var revived = file.roots.Values.Select(root => root.Tree).ToHashSet();
        var trash = trashedTrees.Keys.Where(name => revived.Contains(trashedTrees[name]));
        var cleared = roots.Keys.Where(name => file.trashedTrees.ContainsValue(roots[name].Tree));
        var trees = ReplacedTrees(file).Select(PrefixOf).ToHashSet();
        var pages = pageChildren.Keys.Where(name => trees.Contains(ValueNames.TreeOf(name)));
        return [.. trash, .. cleared.Except(file.roots.Keys), .. pages.Except(file.pageChildren.Keys)];
    }

    private static string PrefixOf(long tree) => ValueNames.TreeOf(ValueNames.Page(tree, 0));

    private List<long> ReplacedTrees(KeyCollections file) =>
    [
        .. roots.Keys.Where(file.roots.ContainsKey).Select(name => roots[name].Tree),
        .. file.roots.Values.Select(root => root.Tree),
        .. file.trashedTrees.Values,
    ];

    private bool IsWhole(long tree, long[] children)
    {
        var pending = new Stack<long>(children);
        var seen = new HashSet<long>();
        while (pending.TryPop(out var number))
        {
            if (!seen.Add(number) || !pageChildren.TryGetValue(ValueNames.Page(tree, number), out var below))
                return false;
            Array.ForEach(below, pending.Push);
        }

        return true;
    }
}
