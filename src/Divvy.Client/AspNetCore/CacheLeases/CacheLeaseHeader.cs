using System.Globalization;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.CacheLeases;

/// <summary>The words of the header <see cref="CopyProtocol.Header"/>.</summary>
internal static class CacheLeaseHeader
{
    /// <summary>Empty: it is not there.</summary>
    public static string[] Read(IHeaderDictionary headers) =>
        headers.TryGetValue(CopyProtocol.Header, out var said) ? said.ToString().Split(' ') : [];

    public static bool TryNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
