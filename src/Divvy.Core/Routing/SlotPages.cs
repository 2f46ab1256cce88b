namespace Divvy.Core.Routing;

/// <summary>The slots of a routing table, in pages, so that a changed table shares most of them with the one before.
/// </summary>
internal readonly struct SlotPages
{
    private const int PageBits = 9;
    private const int PageMask = (1 << PageBits) - 1;

    private readonly RouteSlot[][] pages;

    public SlotPages(RouteSlot[] slots) => (pages, Length) = ([.. slots.Chunk(1 << PageBits)], slots.Length);

    private SlotPages(RouteSlot[][] pages, int length) => (this.pages, Length) = (pages, length);

    public int Length { get; }

    public IEnumerable<RouteEntry> Entries => pages.SelectMany(page => page, (_, slot) => slot.Entry);

    public ref readonly RouteSlot this[int position] => ref pages[position >> PageBits][position & PageMask];

    /// <summary>A copy to <see cref="Replace"/> entries in, before anybody else sees it.</summary>
    public SlotPages Fork() => new([.. pages], Length);

    /// <param name="position">The slot.</param>
    /// <param name="entry">Its new entry.</param>
    /// <param name="origin">What this was forked from, which stays as it is.</param>
    public void Replace(int position, RouteEntry entry, SlotPages origin)
    {
        var number = position >> PageBits;
        if (pages[number] == origin.pages[number])
            pages[number] = [.. pages[number]];
        pages[number][position & PageMask] = new RouteSlot(entry);
    }
}
