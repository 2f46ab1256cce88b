using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Divvy.Store.Bolt;

/// <summary>Writes a new <see cref="BoltFormat"/> file with full pages, one bucket after the other.</summary>
/// <param name="file">An empty, seekable stream.</param>
internal sealed class BoltWriter(Stream file)
{
    private const int PageSize = 4096;
    private const ulong FreeListPage = 2;

    /// <summary>So many of etcd's revision keys fit in one page.</summary>
    private const int Fanout = 100;

    private readonly SortedDictionary<string, ulong> buckets = new(StringComparer.Ordinal);
    private ulong nextPage = FreeListPage + 1;

    /// <summary>Writes a bucket. The entries must be in the order of their keys.</summary>
    public void Write(string bucket, IEnumerable<BoltEntry> entries) => buckets.Add(bucket, WriteTree(entries, 0));

    public void Finish()
    {
        var root = WriteTree(buckets.Select(one => EntryOf(one.Key, one.Value)), BoltFormat.BucketFlag);
        Put(NewNode(FreeListPage, BoltFormat.FreeList, 0, PageSize));
        for (var page = 0ul; page < FreeListPage; page++)
        {
            var node = NewNode(page, BoltFormat.Meta, 0, PageSize);
            var meta = node.AsSpan(BoltFormat.PageHeadBytes);
            WriteUInt32LittleEndian(meta, BoltFormat.Magic);
            WriteUInt32LittleEndian(meta[4..], BoltFormat.Version);
            WriteInt32LittleEndian(meta[8..], PageSize);
            WriteUInt64LittleEndian(meta[16..], root);
            WriteUInt64LittleEndian(meta[32..], FreeListPage);
            WriteUInt64LittleEndian(meta[40..], nextPage);
            WriteUInt64LittleEndian(meta[48..], page);
            WriteUInt64LittleEndian(meta[56..], BoltFormat.ChecksumOf(meta));
            Put(node);
        }

        static BoltEntry EntryOf(string name, ulong page)
        {
            var bucket = new byte[BoltFormat.BucketHeadBytes];
            WriteUInt64LittleEndian(bucket, page);
            return new(Encoding.ASCII.GetBytes(name), bucket);
        }
    }

    private static int SizeOf(BoltEntry entry) => BoltFormat.ElementBytes + entry.Key.Length + entry.Value.Length;

    private static byte[] NewNode(ulong page, ushort kind, int count, int bytes)
    {
        var pages = (bytes + PageSize - 1) / PageSize;
        var node = new byte[pages * PageSize];
        WriteUInt64LittleEndian(node, page);
        WriteUInt16LittleEndian(node.AsSpan(8), kind);
        WriteUInt16LittleEndian(node.AsSpan(10), (ushort)count);
        WriteInt32LittleEndian(node.AsSpan(12), pages - 1);
        return node;
    }

    private ulong WriteTree(IEnumerable<BoltEntry> entries, uint flags)
    {
        var (level, leaf, bytes) = (new List<Child>(), new List<BoltEntry>(), BoltFormat.PageHeadBytes);
        foreach (var entry in entries)
        {
            if (leaf.Count > 0 && bytes + SizeOf(entry) > PageSize)
            {
                level.Add(WriteNode(leaf, flags, null));
                (leaf, bytes) = ([], BoltFormat.PageHeadBytes);
            }
            leaf.Add(entry);
            bytes += SizeOf(entry);
        }
        level.Add(WriteNode(leaf, flags, null));
        while (level.Count > 1)
        {
            // In equal parts, because bbolt cannot rebalance below a branch with one child.
            var (below, parts) = (level, (level.Count + Fanout - 1) / Fanout);
            level =
            [
                .. from part in Enumerable.Range(0, parts)
                   let children = below[Boundary(part)..Boundary(part + 1)]
                   select WriteNode(children.ConvertAll(child => new BoltEntry(child.Key, default)), 0, children),
            ];

            int Boundary(long part) => (int)(part * below.Count / parts);
        }
        return level[0].Page;
    }

    /// <summary>Writes a branch if there are children, and otherwise a leaf.</summary>
    private Child WriteNode(List<BoltEntry> entries, uint flags, List<Child>? children)
    {
        var (page, kind) = (nextPage, children is null ? BoltFormat.Leaf : BoltFormat.Branch);
        var node = NewNode(page, kind, entries.Count, BoltFormat.PageHeadBytes + entries.Sum(SizeOf));
        var data = BoltFormat.PageHeadBytes + (entries.Count * BoltFormat.ElementBytes);
        foreach (var (index, (key, value)) in entries.Index())
        {
            var at = BoltFormat.PageHeadBytes + (index * BoltFormat.ElementBytes);
            var element = node.AsSpan(at);
            if (children is null)
            {
                WriteUInt32LittleEndian(element, flags);
                WriteInt32LittleEndian(element[12..], value.Length);
                element = element[4..];
            }
            else
            {
                WriteUInt64LittleEndian(element[8..], children[index].Page);
            }
            WriteInt32LittleEndian(element, data - at);
            WriteInt32LittleEndian(element[4..], key.Length);
            key.CopyTo(node.AsMemory(data));
            value.CopyTo(node.AsMemory(data + key.Length));
            data += key.Length + value.Length;
        }
        Put(node);
        nextPage += (ulong)(node.Length / PageSize);
        return new(entries.Count > 0 ? entries[0].Key : default, page);
    }

    private void Put(byte[] node)
    {
        if (ReadInt64LittleEndian(node) * PageSize is var offset && offset != file.Position)
            file.Position = offset;
        file.Write(node);
    }

    private readonly record struct Child(ReadOnlyMemory<byte> Key, ulong Page);
}
