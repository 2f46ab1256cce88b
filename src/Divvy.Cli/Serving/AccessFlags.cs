using System.CommandLine;
using Divvy.Access;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;

namespace Divvy.Cli.Serving;

/// <summary>Who is let in.</summary>
internal sealed class AccessFlags
{
    public const string UsersVariable = "DIVVY_USERS";
    public const string AnonymousVariable = "DIVVY_ANONYMOUS";
    public const string StrictRolesVariable = "DIVVY_STRICT_ROLES";

    private readonly Option<string?> users = TypedOption.Text(
        "--users", "FILE", $"The users file ('divvy users add'). Default: loopback access only. Or {UsersVariable}.");
    private readonly Option<string?> anonymous = TypedOption.Text(
        "--anonymous", "ROLE[,ROLE]", $"Grant everyone these roles, such as monitor. Or {AnonymousVariable}.");
    private readonly Option<bool> strictRoles = TypedOption.Flag(
        "--strict-roles",
        $"Let only the roles call, host and admin call handlers and entities. Or {StrictRolesVariable}=true.");

    public IEnumerable<Option> All => [users, anonymous, strictRoles];

    /// <summary>Null: the variable is not set.</summary>
    /// <exception cref="CommandException">It is invalid. Ignoring it would leave the roles open.</exception>
    public static bool? ReadStrictRoles(Func<string, string?> variable) =>
        variable(StrictRolesVariable)?.Trim().ToLowerInvariant() switch
        {
            null or "" => null,
            "true" or "1" => true,
            "false" or "0" => false,
            _ => throw new CommandException(ExitCode.Usage, $"{StrictRolesVariable} must be true or false"),
        };

    /// <summary>Flags go before variables, and those before what the configuration has <paramref name="said"/>.
    /// </summary>
    public AccessOptions Read(ParseResult parsed, Func<string, string?> variable, AccessOptions? said = null) => new()
    {
        UsersFile = parsed.GetValue(users)
            ?? (variable(UsersVariable) is { Length: > 0 } path ? path : said?.UsersFile),
        Anonymous = parsed.GetValue(anonymous) ?? variable(AnonymousVariable) ?? said?.Anonymous,
        StrictRoles = parsed.GetResult(strictRoles) is { Implicit: false }
            ? parsed.GetValue(strictRoles)
            : ReadStrictRoles(variable) ?? said?.StrictRoles ?? false,
    };
}
