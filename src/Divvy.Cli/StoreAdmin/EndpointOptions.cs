using System.CommandLine;
using Divvy.Access;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.Rpc.Tls;
using Divvy.Server.Addresses;

namespace Divvy.Cli.StoreAdmin;

/// <summary>Which store a command is about, and who asks: the options that every command to a running store has, named
/// as <c>etcdctl</c> and <c>divvy bench</c> name them.</summary>
internal sealed class EndpointOptions
{
    private static readonly Uri standard = new("http://127.0.0.1:2379");

    private readonly Option<ServerList?> endpoints = TypedOption.Etcd(
        "--endpoints",
        $"The client addresses of the members. Default: {ServerListOption.Variable}, or 127.0.0.1:2379.");
    private readonly Option<string?> user = TypedOption.Text(
        "--user", "NAME[:PASSWORD]",
        $"Log in as this user. The password can be in {EtcdLogin.PasswordVariable}, or in the file that"
            + $" {EtcdLogin.PasswordFileVariable} names.");
    private readonly CredentialOptions credentials = new();

    public IEnumerable<Option> All => [endpoints, user, .. credentials.All];

    /// <exception cref="CommandException">They contradict each other, or a file cannot be read.</exception>
    public async Task<StoreClient> OpenAsync(ParseResult parsed, CommandConsole console, CancellationToken cancel)
    {
        var given = parsed.GetValue(endpoints);
        if (given is not null || string.IsNullOrEmpty(console.Variable(ServerListOption.Variable)))
            return Open(given?.Servers ?? [standard], parsed, console);
        var servers = ServerListOption.Read(null, console);
        await using (var probe = Open(servers, parsed, console))
        {
            if (!await probe.LacksEtcdApiAsync(cancel))
                return Open(servers, parsed, console);
        }

        console.Error.WriteLine(
            $"The servers in {ServerListOption.Variable} use etcd, so this command connects to {standard.Authority}."
                + " Pass --endpoints for another etcd.");
        return Open([standard], parsed, console);
    }

    private StoreClient Open(IReadOnlyList<Uri> members, ParseResult parsed, CommandConsole console)
    {
        var login = parsed.GetValue(user);
        if (login is not null && !login.Contains(':', StringComparison.Ordinal))
            login += $":{ReadPassword(new EtcdLogin(console.Variable))}";
        var shown = credentials.Read(parsed, console, members);
        var http = new HttpChannelOptions { Credentials = shown with { Token = null, TokenFile = null } };
        return new StoreClient(members, http, login)
        {
            Metadata = shown.ReadToken() is { } token
                ? RpcMetadata.Empty.With(AccessControl.TokenHeader, token)
                : RpcMetadata.Empty,
        };
    }

    private static string ReadPassword(EtcdLogin environment)
    {
        if (environment.PasswordFile is not { } path)
        {
            return environment.Password ?? throw new CommandException(
                ExitCode.Usage, $"--user needs NAME:PASSWORD or {EtcdLogin.PasswordVariable}; there is no prompt.");
        }

        try
        {
            return SmallFile.ReadText(path).TrimEnd('\r', '\n');
        }
        catch (InvalidOperationException failure)
        {
            throw new CommandException(ExitCode.NotFound, failure.Message, failure);
        }
    }
}
