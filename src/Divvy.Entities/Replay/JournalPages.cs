using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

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

    /// <summary>The last page after a cut. It must be stored before a page that it has linked is used again.</summary>
    private (int Index, ByteString Bytes)? unlinked;

    public int Count => pages.Count;

    public long Bytes { get; private set; } = stored.Sum(page => page.CalculateSize());

    public int MaxPartBytes => Math.Max(1, maxPageBytes - (2 * Framing));

    public IEnumerable<JournalEntry> Entries => pages.SelectMany(page => page.Entries);

    /// <summary>Whether version 0.3.0 has begun the journal.</summary>
    public bool IsOfOlderVersion { get; } = stored is [{ Protocol: 0 }, ..];

    /// <summary>Whether a version has begun it that does not record what its calls have waited for.</summary>
    public bool LacksOrder { get; } = stored is [{ Protocol: < EntityRequest.OrderProtocol }, ..];

    /// <summary>What the last run has left for this one; null: this one gets all recorded failures.</summary>
    public Doubt? Doubt { get; } = stored.LastOrDefault()?.Doubt;

    /// <summary>Leaves a doubt for the next run, or none.</summary>
    public void SetDoubt(Doubt? doubt)
    {
        if (Equals(pages[^1].Doubt, doubt))
            return;
        pages[^1].Doubt = doubt;
        firstChanged ??= pages.Count - 1;
    }

    /// <summary>Has all pages stored again with the next change.</summary>
    public void ChangeAll() => firstChanged = 0;

    /// <summary>Keeps only the first entries, and adds some others. False: one write of a page cannot do that.
    /// </summary>
    public bool TryCut(int count, List<JournalEntry> moved)
    {
        var index = 0;
        for (; count > pages[index].Entries.Count; index++)
            count -= pages[index].Entries.Count;
        var last = new JournalPage { Entries = { pages[index].Entries.Take(count), moved } };
        last.Protocol = pages[index].Protocol;
        if (moved.Count > 0 && last.CalculateSize() + Framing > maxPageBytes)
            return false;
        pages.RemoveRange(index, pages.Count - index);
        pages.Add(last);
        unlinked ??= (index, last.ToByteString());
        firstChanged = Math.Min(index, firstChanged ?? index);
        lastPageBytes = last.CalculateSize();
        Bytes = pages.Sum(page => page.CalculateSize());
        return true;
    }

    public void Append(JournalEntry entry)
    {
        var bytes = entry.CalculateSize() + (Framing / 4);
        firstChanged ??= Math.Max(0, pages.Count - 1);
        pages.LastOrDefault()?.Doubt = null;
        if (pages.Count == 0 || (lastPageBytes > 0 && lastPageBytes + bytes + Framing > maxPageBytes))
        {
            pages.LastOrDefault()?.HasNext = true;
            pages.Add(new() { Protocol = EntityRequest.CurrentProtocol });
            lastPageBytes = 0;
        }

        pages[^1].Entries.Add(entry);
        lastPageBytes += bytes;
        Bytes += bytes;
    }

    /// <summary>The pages that have changed since the last call, in the order in which they must be stored. The page
    /// that links the new ones comes last, so a crash in between leaves a journal that is whole.</summary>
    public List<(int Index, ByteString Bytes)> TakeChanged()
    {
        List<(int Index, ByteString Bytes)> changed = [];
        var first = firstChanged ?? pages.Count;
        if (unlinked?.Index < pages.Count - 1)
            changed.Add(unlinked.Value);
        for (var index = first + 1; index < pages.Count; index++)
            changed.Add(Serialize(index));
        if (first < pages.Count)
            changed.Add(Serialize(first));
        firstChanged = null;
        unlinked = null;
        return changed;
    }

    private (int Index, ByteString Bytes) Serialize(int index) => (index, pages[index].ToByteString());
}
