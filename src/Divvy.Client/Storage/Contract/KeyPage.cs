namespace Divvy.Client.Storage;

/// <summary>A page of a <see cref="KeyListing"/>.</summary>
/// <param name="Keys">In the order of their hashes.</param>
/// <param name="Next">The cursor of the next page, which can be in another shard. Empty: there is none.</param>
internal sealed record KeyPage(List<string> Keys, string Next);
