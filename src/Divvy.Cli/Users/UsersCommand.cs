using System.CommandLine;
using Divvy.Access.Roles;
using Divvy.Access.Users;
using Divvy.Cli.Serving;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;

namespace Divvy.Cli.Users;

/// <summary><c>divvy users</c>: edits a users file. Servers see the change by themselves.</summary>
internal static class UsersCommand
{
    private const string ViewWarning =
        "Warning: the role view is deprecated, because it can call every handler and entity. Use monitor for people"
        + " and call for programs.";

    public static Command Create(CommandConsole console) => new("users", "Manage the users file and its roles.")
    {
        List(console), Add(console), Remove(console),
    };

    private static Command List(CommandConsole console) => Verb(console, "list", "List users.", [], call => call.Show(
        call.Read().Users.Select(user => new { user.Name, user.Roles, Tokens = user.Tokens.Count, user.Certificate }),
        users => new TextTable("USER", "ROLES", "TOKENS", "CERTIFICATE")
            .AddAll(users, user => [user.Name, string.Join(',', user.Roles), user.Tokens, user.Certificate]),
        $"{call.Path} has no user. 'divvy users add NAME --role ROLE' adds one."));

    private static Command Add(CommandConsole console)
    {
        var name = Name();
        var roles = new Option<string[]>("--role", "--roles")
        {
            Description = "monitor (people), call (programs), operate, host or admin; for one namespace, operate:game."
                + " Replaces existing roles.",
            HelpName = "ROLE[,ROLE]",
        };
        var certificate = TypedOption.Text(
            "--certificate", "NAME", "Accept certificates with this name; create no token.");
        var only = TypedOption.Flag("--only", "Revoke the user's other tokens.");
        const string Description = "Add a user, or another token for a user, and print the token.";
        return Verb(console, "add", Description, [name, roles, certificate, only], call =>
        {
            var (parsed, file) = (call.Parsed, Path.Exists(call.Path) ? call.Read() : new UsersFile());
            var former = file.Users.FirstOrDefault(user => user.Name == parsed.GetRequiredValue(name));
            var token = parsed.GetValue(certificate) is null ? StaticToken.Create() : null;
            var kept = parsed.GetValue(only) ? [] : former?.Tokens ?? [];
            var user = new UserEntry
            {
                Name = parsed.GetRequiredValue(name),
                Roles = parsed.GetValue(roles) is { Length: > 0 } said
                    ? [.. Grant.ParseAll(said).Select(grant => grant.ToString())]
                    : former?.Roles ?? throw new FormatException("a new user needs --role"),
                Tokens = token is null ? kept : [.. kept, StaticToken.HashOf(token)],
                Certificate = parsed.GetValue(certificate) ?? former?.Certificate,
            };
            call.Write(file with { Users = [.. file.Users.Where(other => other != former), user] });
            if (Grant.ParseAll(user.Roles).Any(grant => grant.Role == AccessRole.View))
                console.Error.WriteLine(ViewWarning);
            call.Say(new { user.Name, user.Roles, Token = token }, token is null ? [] : [token]);
        });
    }

    private static Command Remove(CommandConsole console)
    {
        var name = Name();
        return Verb(console, "remove", "Remove a user and all their tokens.", [name], call =>
        {
            var (file, gone) = (call.Read(), call.Parsed.GetRequiredValue(name));
            if (file.Users.All(user => user.Name != gone))
                throw new CommandException(ExitCode.NotFound, $"{call.Path} has no user {gone}: see 'divvy users'");
            call.Write(file with { Users = [.. file.Users.Where(user => user.Name != gone)] });
            call.Say(new { Removed = gone }, $"Removed {gone}");
        });
    }

    private static Argument<string> Name() => new("NAME") { Description = "The user." };

    private static Command Verb(
        CommandConsole console, string name, string description, Symbol[] symbols, Action<FileCall> run)
    {
        var file = new Option<string?>("--file", "--users")
        {
            Description = $"The users file. Default: {AccessFlags.UsersVariable}, or users.json.",
            HelpName = "FILE",
        };
        var format = OutputOption.Create();
        var command = CommandSymbols.Create(name, description, [.. symbols, file, format]);
        command.SetAction(parsed =>
        {
            var path = parsed.GetValue(file) ?? console.Variable(AccessFlags.UsersVariable) ?? "users.json";
            try
            {
                run(new FileCall(console, parsed, parsed.GetValue(format), path));
            }
            catch (Exception failure) when (failure is FormatException or InvalidOperationException)
            {
                var code = failure.InnerException is IOException ? ExitCode.NotFound : ExitCode.Usage;
                throw new CommandException(code, failure.Message, failure);
            }
        });
        return command;
    }

    private sealed record FileCall(CommandConsole Console, ParseResult Parsed, OutputFormat Format, string Path)
        : CommandCall(Console, Parsed, Format)
    {
        public UsersFile Read() => UsersFile.Read(Path);

        public void Write(UsersFile file) => SettingsFile.Write(Path, file.ToJson(), isSecret: false);
    }
}
