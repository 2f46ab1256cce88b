using System.CommandLine;
using Divvy.Access.Roles;
using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Users;

/// <summary><c>divvy login</c>, <c>logout</c> and <c>whoami</c>.</summary>
internal static class LoginCommand
{
    public static Command Create(CommandConsole console)
    {
        var (server, options) = (ServerListOption.Create(), new CredentialOptions());
        var command = new Command(
            "login", "Verify a token from a prompt or standard input, and save it for these servers.")
        {
            server, options.All,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var servers = ServerListOption.Read(parsed.GetValue(server), console);
            var given = options.Read(parsed, console, []);
            if (given is { Token: null, TokenFile: null })
                given.Token = console.ReadSecret(given.CertificatePath is null ? "Token: " : "Token, if any: ");
            using var client = new AdminClient(servers, given = CredentialOptions.Checked(given.Or(new())));
            var caller = await client.GetAsync<CallerView>("me", cancellationToken);
            if (caller.Name == Caller.AnonymousName)
            {
                throw new CommandException(
                    ExitCode.Usage, $"no token was given, or the server has no users. You are {Describe(caller)}");
            }
            var logins = new Logins(console);
            logins.Set(servers, given with
            {
                TokenFile = Full(given.TokenFile),
                AuthorityPath = Full(given.AuthorityPath),
                CertificatePath = Full(given.CertificatePath),
                KeyPath = Full(given.KeyPath),
            });
            await console.Output.WriteLineAsync(
                $"Logged in as {Describe(caller)}; kept in {logins.Path}", CancellationToken.None);
        });
        return command;
    }

    public static Command Logout(CommandConsole console)
    {
        var server = ServerListOption.Create();
        var command = new Command("logout", "Delete the login saved for these servers.") { server };
        command.SetAction(parsed =>
        {
            var servers = ServerListOption.Read(parsed.GetValue(server), console);
            new Logins(console).Set(servers, null);
            console.Output.WriteLine($"Nothing is kept for {string.Join(", ", servers)}");
        });
        return command;
    }

    public static Command WhoAmI(AdminVerb verb) =>
        verb.Global("whoami", "Show your identity and roles on the server.", [], async (call, cancel) =>
        {
            var caller = await call.Client.GetAsync<CallerView>("me", cancel);
            call.Say(caller, Describe(caller));
        });

    private static string Describe(CallerView caller) =>
        SafeText.Visible($"{caller.Name} ({string.Join(", ", caller.Roles)})");

    private static string? Full(string? path) => path is null ? null : Path.GetFullPath(path);
}
