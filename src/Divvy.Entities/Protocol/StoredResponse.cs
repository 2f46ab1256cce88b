using Microsoft.Net.Http.Headers;

namespace Divvy.Entities.Protocol;

internal sealed partial class StoredResponse
{
    /// <summary>Their positions, from 1, are stored. An earlier version could not read a further one.</summary>
    private static readonly string[] commonTypes =
        ["application/json; charset=utf-8", "text/plain; charset=utf-8", "application/problem+json"];

    /// <summary>Replaces a common <c>Content-Type</c> with its number, which takes a third off a small record.
    /// </summary>
    public void Abbreviate()
    {
        ContentType = Array.IndexOf(commonTypes, Headers.GetValueOrDefault(HeaderNames.ContentType)) + 1;
        if (ContentType > 0)
            Headers.Remove(HeaderNames.ContentType);
    }

    /// <summary>The header that <see cref="Abbreviate"/> has removed, or else null.</summary>
    public string? FindAbbreviatedType() => commonTypes.ElementAtOrDefault(ContentType - 1);
}
