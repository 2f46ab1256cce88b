using Divvy.Core.Identity;

namespace Divvy.Client.Hosting.StateTransfer;

/// <summary>Where instances take states: <c>POST /_divvy/handover/{namespace}/{shard}</c>.</summary>
internal static class HandOverPath
{
    public const string Prefix = "/_divvy/handover";

    /// <summary>Follows the shard in the path of the ShardStore's note. An earlier version rejects such a path, so its
    /// handler never takes the note for a state.</summary>
    public const string StoreNote = "/store";

    public static Uri For(string address, string space, ShardId shard, string suffix = "") => new(
        $"{address.TrimEnd('/')}{Prefix}/{Uri.EscapeDataString(space)}/{Uri.EscapeDataString(shard.Value)}{suffix}");

    /// <summary>Whether a path behind <see cref="Prefix"/> is that of a note, whose suffix is then removed.</summary>
    public static bool TryRemoveStoreNote(ref string? rest)
    {
        if (rest?.AsSpan().Count('/') != 3 || !rest.EndsWith(StoreNote, StringComparison.Ordinal))
            return false;
        rest = rest[..^StoreNote.Length];
        return true;
    }

    /// <summary>The namespace and the shard of a path behind <see cref="Prefix"/>, not escaped any more.</summary>
    public static bool TryParse(string? rest, out string space, out ShardId shard)
    {
        var parts = rest?.Split('/') ?? [];
        var valid = parts.Length == 3 && parts[0].Length == 0 && parts[1].Length > 0 && parts[2].Length > 0;
        space = valid ? parts[1] : "";
        shard = new ShardId(valid ? parts[2] : "");
        return valid;
    }
}
