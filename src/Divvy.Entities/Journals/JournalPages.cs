using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities.Journals;

/// <summary>Packs the entries of a <see cref="Journal"/> into pages, each of which is one stored value. Not
/// thread-safe.</summary>
/// <param name="stored">The pages that are stored.</param>
/// <param name="maxPageBytes">The size limit of a page.</param>
internal sealed class JournalPages(List<JournalPage> stored, int maxPageBytes)
{
    /// <summary>More than the framing of an entry and a page.</summary>
    private const int Framing = 32;

    private readonly List<JournalPage> pages = stored;
    private int lastPageBytes = stored.LastOrDefault()?.CalculateSize() ?? 0;
    private int? firstChanged;

    public int Count => pages.Count;

    public long Bytes { get; private set; } = stored.Sum(page => page.CalculateSize());

    public int MaxPartBytes => Math.Max(1, maxPageBytes - (2 * Framing));

    public void Append(JournalEntry entry)
    {
        var bytes = entry.CalculateSize() + (Framing / 4);
        firstChanged ??= Math.Max(0, pages.Count - 1);
        if (pages.Count == 0 || (lastPageBytes > 0 && lastPageBytes + bytes + Framing > maxPageBytes))
        {
            pages.LastOrDefault()?.HasNext = true;
            pages.Add(new());
            lastPageBytes = 0;
        }

        pages[^1].Entries.Add(entry);
        lastPageBytes += bytes;
        Bytes += bytes;
    }

    /// <summary>The pages that have changed since the last call, in the order in which they must be stored. The first
    /// page comes last: it links the others, so a crash in between leaves the journal as it was.</summary>
    public List<(int Index, ByteString Bytes)> TakeChanged()
    {
        List<(int Index, ByteString Bytes)> changed = [];
        for (var index = pages.Count - 1; index >= firstChanged; index--)
            changed.Add((index, pages[index].ToByteString()));
        firstChanged = null;
        return changed;
    }
}
