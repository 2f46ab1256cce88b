using System.CommandLine;
using Divvy.Commands.Admin;
using Divvy.Commands.Parsing;
using Divvy.Server;
using Divvy.Server.Addresses;

namespace Divvy.Cli.Serving;

/// <summary>The flags that choose an external etcd, and the credentials for it.</summary>
internal sealed class ExternalEtcdFlags
{
    private readonly Option<string?> user = TypedOption.Text(
        "--etcd-user", "NAME", $"Log in to --etcd as this user. Or {EtcdLogin.UserVariable}.");
    private readonly Option<string?> passwordFile = TypedOption.Text(
        "--etcd-password-file", "FILE",
        $"The file with its password. Or {EtcdLogin.PasswordFileVariable}; {EtcdLogin.PasswordVariable} holds the"
            + " password itself.");
    private readonly Option<string?> authority = TypedOption.Text(
        "--etcd-cacert", "FILE", "Trust these CAs (PEM) for --etcd.");
    private readonly Option<string?> certificate = TypedOption.Text(
        "--etcd-cert", "FILE", "The client certificate (PEM) for --etcd.");
    private readonly Option<string?> key = TypedOption.Text("--etcd-key", "FILE", "Its private key (PEM).");

    public Option<ServerList?> Endpoints { get; } = TypedOption.Etcd(
        "--etcd", "Keep the state in this etcd instead of the embedded store.", "--etcd-user, --etcd-password-file");

    public IEnumerable<Option> All => [Endpoints, user, passwordFile, authority, certificate, key];

    /// <summary>Sets the options that concern etcd, and returns the same object. Flags override variables.</summary>
    public ShardServerOptions ReadInto(ShardServerOptions server, ParseResult parsed, Func<string, string?> variable)
    {
        var environment = new EtcdLogin(variable);
        var file = parsed.GetValue(passwordFile);
        server.Etcd = parsed.GetValue(Endpoints);
        server.EtcdUser = parsed.GetValue(user) ?? environment.User;
        server.EtcdPassword = file is null ? environment.Password : null;
        server.EtcdPasswordFile = file ?? environment.PasswordFile;
        server.EtcdCredentials = new()
        {
            AuthorityPath = parsed.GetValue(authority),
            CertificatePath = parsed.GetValue(certificate),
            KeyPath = parsed.GetValue(key),
        };
        return server;
    }
}
