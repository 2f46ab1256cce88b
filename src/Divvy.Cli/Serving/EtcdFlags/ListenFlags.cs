using Divvy.Server.Addresses;

namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>etcd listens at URLs, whose schemes say where there is TLS; a server at addresses, with TLS if it has a
/// certificate.</summary>
internal static class ListenFlags
{
    public static void Translate(FlagReader line)
    {
        var settings = line.Settings;
        if (settings.GetValueOrDefault("listen") is { IsEtcds: true } clients)
        {
            var addresses = settings.ContainsKey("cert")
                ? Addresses(line, clients, "https", "with a certificate, all clients are served with TLS")
                : Addresses(line, clients, "http", "TLS needs --cert-file and --key-file");
            settings["listen"] = clients with { Value = addresses.FirstOrDefault() };
            if (addresses.Count > 1)
                settings["also-listen"] = clients with { Value = string.Join(',', addresses.Skip(1)) };
            // etcd has no such port: members on one machine would fight for it, and it asks for no certificate.
            if (!line.HasOther("--http") && !line.HasOther("--no-http"))
                settings["no-http"] = clients with { Value = "true" };
        }

        if (settings.GetValueOrDefault("metrics-listen") is { IsEtcds: true } metrics)
        {
            var addresses = Addresses(line, metrics, "http", "these ports have no TLS");
            settings["metrics-listen"] = metrics with { Value = string.Join(',', addresses) };
        }

        if (settings.GetValueOrDefault("client-url") is { IsEtcds: true } told
            && !told.Value!.Split(',').All(url => Uri.TryCreate(url, UriKind.Absolute, out var read)
                && read.Scheme is "http" or "https"))
            line.Errors.Add($"{told.Source} is '{told.Value}': write http://HOST:PORT, separated by commas.");
        var authority = settings.GetValueOrDefault("client-ca");
        if (authority is { IsEtcds: true })
            settings.TryAdd("client-cert-auth", authority with { Value = "false" });
        else if (authority is null && settings.GetValueOrDefault("client-cert-auth") is { Value: "true" } demanded)
            line.Errors.Add($"{demanded.Source} needs --trusted-ca-file: the CA of the client certificates.");
    }

    private static List<string> Addresses(FlagReader line, Setting urls, string scheme, string why)
    {
        var addresses = new List<string>();
        foreach (var url in urls.Value!.Split(',', StringSplitOptions.TrimEntries))
        {
            if (url.TrimEnd('/').Split("://") is not [("http" or "https") and var given, var place]
                || place.LastIndexOf(':') < 1 || !ListenAddress.TryParse(place, out var address, out _))
                line.Errors.Add($"{urls.Source} has '{url}': write {scheme}://HOST:PORT with a literal address.");
            else if (given != scheme)
                line.Errors.Add($"{urls.Source} has {url}, but {why}.");
            else
                addresses.Add(address.ToString());
        }

        return addresses;
    }
}
