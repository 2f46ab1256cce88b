namespace Divvy.Client.Storage;

/// <summary>Reads parts of keys from any engine.</summary>
internal static class PartReads
{
    /// <inheritdoc cref="IPartEngine.ReadPartsAsync"/>
    public static async ValueTask<StatePage> ReadAsync(
        IStateEngine engine, ShardClaim claim, IReadOnlyList<StateKey> parts, CancellationToken cancellationToken)
    {
        if (engine is IPartEngine selective)
            return await selective.ReadPartsAsync(claim, parts, cancellationToken).ConfigureAwait(false);
        List<string> keys = [.. parts.Select(part => part.Key).Distinct()];
        return Select(await engine.ReadAsync(claim, keys, cancellationToken).ConfigureAwait(false), parts);
    }

    /// <summary>Discards the values that belong to none of some parts.</summary>
    public static StatePage Select(StatePage page, IReadOnlyList<StateKey> parts)
    {
        var wanted = parts.ToHashSet();
        return page with { Entries = [.. page.Entries.Where(entry => wanted.Contains(KeyCache.PartOf(entry.Key)))] };
    }
}
