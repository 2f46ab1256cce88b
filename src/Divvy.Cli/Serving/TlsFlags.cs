using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server;

namespace Divvy.Cli.Serving;

/// <summary>The three flags that give a port TLS.</summary>
internal sealed class TlsFlags(string prefix, string authorityFlag, string port)
{
    private readonly Option<string?> certificate = TypedOption.Text(
        $"--{prefix}-cert", "FILE", $"Serve {port} with TLS, using this certificate (PEM).");
    private readonly Option<string?> key = TypedOption.Text($"--{prefix}-key", "FILE", "Its private key (PEM).");
    private readonly Option<string?> authority = TypedOption.Text(
        authorityFlag, "FILE", $"Clients of {port} must present a certificate from this CA (PEM).");

    public IEnumerable<Option> All => [certificate, key, authority];

    public static TlsFlags OfHttp(string port) => new("http", "--http-client-ca", port);

    /// <exception cref="CommandException">One is missing.</exception>
    public ServerTlsOptions? Read(ParseResult parsed) =>
        (parsed.GetValue(certificate), parsed.GetValue(key), parsed.GetValue(authority)) switch
        {
            (null, null, null) => null,
            ({ } shown, { } secret, var trusted) =>
                new() { CertificatePath = shown, KeyPath = secret, AuthorityPath = trusted },
            _ => throw new CommandException(ExitCode.Usage, $"TLS needs both {certificate.Name} and {key.Name}."),
        };
}
