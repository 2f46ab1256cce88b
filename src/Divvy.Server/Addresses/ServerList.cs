using System.ComponentModel;

namespace Divvy.Server.Addresses;

/// <summary>A comma-separated list of server addresses, with or without <c>http://</c>.</summary>
[TypeConverter(typeof(TextConverter<ServerList>))]
public sealed record ServerList(IReadOnlyList<Uri> Servers) : IReadable<ServerList>
{
    public static bool TryParse(string text, out ServerList? list, out string error)
    {
        list = null;
        error = $"'{text}' is not a list of addresses: write HOST:PORT or http://HOST:PORT, separated by commas.";
        var servers = new List<Uri>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var address = part.Contains("://", StringComparison.Ordinal) ? part : $"http://{part}";
            if (!Uri.TryCreate(address, UriKind.Absolute, out var uri)
                || uri.Scheme is not ("http" or "https")
                || uri.Host.Length == 0
                || !HasPort(part, uri))
                return false;
            servers.Add(uri);
        }
        if (servers.Count == 0)
            return false;
        list = new ServerList(servers);
        return true;
    }

    public override string ToString() => string.Join(',', Origins);

    /// <summary>The scheme, host and port of each address, without a user or a password that it may contain.</summary>
    internal IEnumerable<string> Origins =>
        Servers.Select(uri => uri.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped));

    // A bare host name is more likely a forgotten port than a server on port 80.
    private static bool HasPort(string part, Uri uri) =>
        !uri.IsDefaultPort || part.Contains("://", StringComparison.Ordinal);
}
