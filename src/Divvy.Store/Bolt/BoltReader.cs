using System.Collections;
using System.Text;
using Divvy.Store.Disk;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Divvy.Store.Bolt;

/// <summary>Reads the buckets of a <see cref="BoltFormat"/> file, each once. No page is read twice, and the
/// entries of a page cannot exceed it, so time and memory are proportional to the size of any file. Damage is an
/// <see cref="InvalidDataException"/>.</summary>
internal sealed class BoltReader
{
    /// <summary>Far more than any tree that fits on a disk has.</summary>
    private const int MaxDepth = 32;

    private const int MaxNodeBytes = 256 << 20;

    private readonly IDiskFile file;
    private readonly int pageSize;
    private readonly BitArray seen;
    private readonly Dictionary<string, ReadOnlyMemory<byte>> buckets = new(StringComparer.Ordinal);
    private long pagesRead;

    public BoltReader(IDiskFile file)
    {
        this.file = file;
        var first = ReadMeta(0) ?? throw new InvalidDataException("its first page has a wrong version or checksum");
        pageSize = ReadInt32LittleEndian(first.AsSpan(8));
        if (pageSize is < 512 or > 1 << 20 || !int.IsPow2(pageSize))
            throw new InvalidDataException($"its pages have {pageSize} bytes");
        var meta = ReadMeta(pageSize) is { } second && TransactionOf(second) > TransactionOf(first) ? second : first;
        var pages = ReadUInt64LittleEndian(meta.AsSpan(40));
        if (pages > (ulong)Math.Min(file.Length / pageSize, int.MaxValue))
            throw new InvalidDataException($"it is cut off: {file.Length} bytes are less than its {pages} pages");
        seen = new BitArray((int)pages);
        foreach (var (name, bucket) in Entries(ReadNode(ReadUInt64LittleEndian(meta.AsSpan(16))), depth: 0))
            buckets[Encoding.Latin1.GetString(name.Span)] = bucket;
    }

    /// <summary>The offset of the page that was read last.</summary>
    public long Position { get; private set; }

    /// <summary>The part of the file that was read, from 0 to 1.</summary>
    public double Share => (double)pagesRead / seen.Length;

    public static bool Recognizes(IDiskFile file)
    {
        Span<byte> magic = stackalloc byte[sizeof(uint)];
        return file.Read(BoltFormat.PageHeadBytes, magic) == magic.Length
            && ReadUInt32LittleEndian(magic) == BoltFormat.Magic;
    }

    public bool Has(string bucket) => buckets.ContainsKey(bucket);

    /// <summary>The entries of a bucket in the order of their keys; none if it does not exist.</summary>
    public IEnumerable<BoltEntry> Read(string bucket)
    {
        if (!buckets.Remove(bucket, out var value))
            return [];
        if (!TryReadUInt64LittleEndian(value.Span, out var root)
            || value.Length < BoltFormat.BucketHeadBytes)
            throw new InvalidDataException($"'{bucket}' is not a bucket");
        return Entries(root == 0 ? value[BoltFormat.BucketHeadBytes..] : ReadNode(root), depth: 0);
    }

    private static ulong TransactionOf(byte[] meta) => ReadUInt64LittleEndian(meta.AsSpan(48));

    private byte[]? ReadMeta(long page)
    {
        var meta = new byte[BoltFormat.MetaBytes];
        file.Read(page + BoltFormat.PageHeadBytes, meta);
        return ReadUInt32LittleEndian(meta) == BoltFormat.Magic
            && ReadUInt32LittleEndian(meta.AsSpan(4)) == BoltFormat.Version
            && ReadUInt64LittleEndian(meta.AsSpan(56)) == BoltFormat.ChecksumOf(meta) ? meta : null;
    }

    private byte[] ReadNode(ulong page)
    {
        if (page >= (ulong)seen.Length)
            throw new InvalidDataException($"it refers to page {page} of {seen.Length}");
        var node = new byte[pageSize];
        file.Read(Position = (long)page * pageSize, node);
        var count = 1L + ReadUInt32LittleEndian(node.AsSpan(12));
        if (ReadUInt64LittleEndian(node) != page || (long)page + count > seen.Length || count * pageSize > MaxNodeBytes)
            throw new InvalidDataException($"page {page} has a wrong number or length");
        for (var index = (int)page; index < (int)page + count; index++)
            seen[index] = !seen[index] ? true : throw new InvalidDataException($"page {index} is used twice");
        pagesRead += count;
        Array.Resize(ref node, (int)count * pageSize);
        file.Read(Position + pageSize, node.AsSpan(pageSize));
        return node;
    }

    private IEnumerable<BoltEntry> Entries(ReadOnlyMemory<byte> node, int depth)
    {
        if (node.Length < BoltFormat.PageHeadBytes || depth > MaxDepth)
            throw new InvalidDataException("a bucket is cut off or too deep");
        var (kind, count) = (ReadUInt16LittleEndian(node.Span[8..]), ReadUInt16LittleEndian(node.Span[10..]));
        long used = BoltFormat.PageHeadBytes + (count * BoltFormat.ElementBytes);
        if (kind is not (BoltFormat.Branch or BoltFormat.Leaf) || used > node.Length)
            throw new InvalidDataException($"a page of kind {kind} with {count} elements is not part of a tree");
        for (var index = 0; index < count; index++)
        {
            var at = BoltFormat.PageHeadBytes + (index * BoltFormat.ElementBytes);
            if (kind == BoltFormat.Branch)
            {
                foreach (var entry in Entries(ReadNode(ReadUInt64LittleEndian(node.Span[(at + 8)..])), depth + 1))
                    yield return entry;
                continue;
            }
            long start = at + (long)Number(at + 4), key = Number(at + 8), value = Number(at + 12);
            if (start + key + value > node.Length || (used += key + value) > node.Length)
                throw new InvalidDataException("an entry does not fit its page");
            yield return new(node.Slice((int)start, (int)key), node.Slice((int)(start + key), (int)value));
        }

        uint Number(int offset) => ReadUInt32LittleEndian(node.Span[offset..]);
    }
}
