using System.Globalization;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Core.Identity;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>What a request says in its headers.</summary>
/// <param name="Shard">Null: it names none.</param>
/// <param name="Namespace">Null: it names none, and means whoever it reaches.</param>
/// <param name="Generation">0: it knows none.</param>
/// <param name="Revision">0: it knows none.</param>
/// <param name="Forwarded">An instance sent it on.</param>
/// <param name="Within">The shards whose handlers it was sent from.</param>
/// <param name="Key">The key its sender chose the shard by; null: it does not say.</param>
internal sealed record ShardRequestHeaders(
    ShardId? Shard,
    string? Namespace,
    Generation Generation,
    Revision Revision,
    bool Forwarded,
    string? Within,
    string? Key)
{
    /// <summary>The key as the path spells it, if that is not the request's key.</summary>
    public string? WrittenKey { get; init; }

    /// <summary>Asked when the request has been let in. True: the request belongs elsewhere, and this has sent it
    /// there.</summary>
    public Func<ShardAdmission, Task<bool>>? Divert { get; init; }

    /// <summary>A router sent it: somebody who knows the way and wants to hear when it is wrong.</summary>
    public bool IsRouted => Shard is not null || Forwarded || Revision != Revision.None;

    /// <summary>False: a number is none; <paramref name="error"/> says which.</summary>
    public static bool TryRead(IHeaderDictionary headers, out ShardRequestHeaders read, out string error)
    {
        var shard = Text(headers, ShardHeaders.Shard);
        var valid = TryNumber(headers, ShardHeaders.Generation, out var generation, out error)
            & TryNumber(headers, ShardHeaders.Revision, out var revision, out var second);
        error = error.Length > 0 ? error : second;
        read = new ShardRequestHeaders(
            shard is null ? null : new ShardId(shard),
            Text(headers, ShardHeaders.Namespace),
            new Generation(generation),
            new Revision(revision),
            Text(headers, ShardHeaders.Forwarded) == "1",
            Text(headers, ShardHeaders.Within),
            Text(headers, ShardHeaders.Key)
                ?? (Text(headers, ShardHeaders.EscapedKey) is { } escaped ? Uri.UnescapeDataString(escaped) : null));
        return valid;
    }

    private static string? Text(IHeaderDictionary headers, string name) =>
        headers[name] is [{ Length: > 0 } text, ..] ? text : null;

    private static bool TryNumber(IHeaderDictionary headers, string name, out long number, out string error)
    {
        number = 0;
        var valid = Text(headers, name) is not { } text
            || long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
        error = valid ? "" : $"{name} is not a number";
        return valid;
    }
}
