namespace Divvy.Store.Bolt;

/// <summary>The file format of bbolt, version 2, in which etcd keeps its data. All numbers are little endian.</summary>
/// <remarks><para>The file consists of pages. A page begins with its number (8 bytes), its kind (2), its count of
/// elements (2) and the number of further pages that it covers (4). Pages 0 and 1 each hold a <i>meta</i> record, of
/// which the one with the later transaction counts: magic, version, page size, flags (4 bytes each), root page, root
/// sequence, page of the free list, number of pages, transaction and FNV-1a of all that (8 each).</para>
/// <para>A bucket is a B+tree. A branch element has the offset of its key from the element, the key's length (4 each)
/// and a child page (8). A leaf element has flags, offset, key length and value length (4 each). The values in the root
/// bucket are buckets: a root page and a sequence (8 each), and then the only page itself if the root page is 0.</para>
/// </remarks>
internal static class BoltFormat
{
    public const uint Magic = 0xED0CDAED;
    public const uint Version = 2;

    public const int PageHeadBytes = 16;
    public const int ElementBytes = 16;
    public const int BucketHeadBytes = 16;
    public const int MetaBytes = 64;

    public const ushort Branch = 0x01;
    public const ushort Leaf = 0x02;
    public const ushort Meta = 0x04;
    public const ushort FreeList = 0x10;

    /// <summary>The flag of a leaf element whose value is a bucket.</summary>
    public const uint BucketFlag = 0x01;

    public static ulong ChecksumOf(ReadOnlySpan<byte> meta)
    {
        var hash = 14695981039346656037;
        foreach (var octet in meta[..(MetaBytes - sizeof(ulong))])
            hash = (hash ^ octet) * 1099511628211;
        return hash;
    }
}
