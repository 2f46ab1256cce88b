using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Rpc.Client;

namespace Divvy.Commands.Admin;

/// <summary>Who a command is to its servers: by its flags, else the variables, else <c>divvy login</c>.</summary>
/// <param name="keyFlag">Another name, for a command whose <c>--key</c> means something else.</param>
internal sealed class CredentialOptions(string keyFlag = "--key")
{
    private readonly Option<string?> token = TypedOption.Text(
        "--token", "TOKEN", "A user's token; others on this machine can see it. Or DIVVY_TOKEN, or 'divvy login'.");
    private readonly Option<string?> tokenFile = TypedOption.Text(
        "--token-file", "FILE", "A file with the token. Or DIVVY_TOKEN_FILE.");
    private readonly Option<string?> authorities = TypedOption.Text(
        "--cacert", "FILE", "Trust server certificates from these CAs (PEM). Or DIVVY_CACERT.");
    private readonly Option<string?> certificate = TypedOption.Text(
        "--cert", "FILE", $"The client certificate (PEM); needs {keyFlag}. Or DIVVY_CERT.");
    private readonly Option<string?> key = TypedOption.Text(keyFlag, "FILE", "Its private key (PEM). Or DIVVY_KEY.");

    public IEnumerable<Option> All => [token, tokenFile, authorities, certificate, key];

    /// <param name="parsed">The command line.</param>
    /// <param name="console">Has the variables.</param>
    /// <param name="servers">Who will be shown them.</param>
    /// <exception cref="CommandException">They contradict each other, or a file cannot be read.</exception>
    public ServerCredentials Read(ParseResult parsed, CommandConsole console, IReadOnlyList<Uri> servers)
    {
        if (parsed.GetValue(certificate) is null != parsed.GetValue(key) is null)
            throw new CommandException(ExitCode.Usage, $"--cert and {key.Name} go together: one of them is missing.");
        var given = new ServerCredentials
        {
            Token = parsed.GetValue(token),
            TokenFile = parsed.GetValue(tokenFile),
            AuthorityPath = parsed.GetValue(authorities),
            CertificatePath = parsed.GetValue(certificate),
            KeyPath = parsed.GetValue(key),
        };
        return Checked(given.OrVariables(console.Variable).Or(new Logins(console).Find(servers)));
    }

    /// <exception cref="CommandException">They cannot be used.</exception>
    public static ServerCredentials Checked(ServerCredentials credentials)
    {
        if (credentials.Token is not null
            && new ServerCredentials { Token = credentials.Token, TokenFile = credentials.TokenFile }.FindFault()
                is { } typed)
            throw new CommandException(ExitCode.Usage, typed);
        return credentials.FindFault() is { } fault
            ? throw new CommandException(ExitCode.NotFound, fault)
            : credentials;
    }
}
