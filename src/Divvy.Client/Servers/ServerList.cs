using Divvy.Configuration;
using Divvy.Rpc.Client;

namespace Divvy.Client.Servers;

/// <summary>What is wrong with a list of server addresses, in sentences for the person who configured it.</summary>
internal static class ServerList
{
    public static IEnumerable<string> Errors(IEnumerable<Uri> servers, ServerCredentials? credentials = null)
    {
        if (credentials?.FindFault() is { } fault)
            yield return $"Credentials: {fault}.";
        var any = false;
        foreach (var server in servers)
        {
            any = true;
            if (!server.IsAbsoluteUri || server.Scheme is not ("http" or "https"))
                yield return $"Servers: '{server}' is not an http or https address such as http://127.0.0.1:2379.";
        }
        if (!any)
            yield return "Servers: name at least one Divvy server, such as http://127.0.0.1:2379.";
    }

    public static IEnumerable<IgnoredSetting> FindIgnored(IList<Uri> servers, ServerCredentials? credentials)
    {
        var isPlain = servers.Count > 0 && servers.All(server => server is { IsAbsoluteUri: true, Scheme: "http" });
        const string Reason = "no address in Servers begins with https://, so the connections have no TLS.";
        if (isPlain && !string.IsNullOrWhiteSpace(credentials?.AuthorityPath))
            yield return new("Credentials:AuthorityPath", Reason);
        if (isPlain && !string.IsNullOrWhiteSpace(credentials?.CertificatePath))
            yield return new("Credentials:CertificatePath", Reason);
    }
}
