using System.CommandLine;
using Divvy.Access;
using Divvy.Commands.Parsing;

namespace Divvy.Cli.Serving;

/// <summary>Who is let in.</summary>
internal sealed class AccessFlags
{
    public const string UsersVariable = "DIVVY_USERS";
    public const string AnonymousVariable = "DIVVY_ANONYMOUS";

    private readonly Option<string?> users = TypedOption.Text(
        "--users", "FILE", $"The users file ('divvy users add'). Default: loopback access only. Or {UsersVariable}.");
    private readonly Option<string?> anonymous = TypedOption.Text(
        "--anonymous", "ROLE[,ROLE]", $"Grant everyone these roles, such as view,host:game. Or {AnonymousVariable}.");

    public IEnumerable<Option> All => [users, anonymous];

    /// <summary>Flags go before variables, and those before what the configuration has <paramref name="said"/>.
    /// </summary>
    public AccessOptions Read(ParseResult parsed, Func<string, string?> variable, AccessOptions? said = null) => new()
    {
        UsersFile = parsed.GetValue(users)
            ?? (variable(UsersVariable) is { Length: > 0 } path ? path : said?.UsersFile),
        Anonymous = parsed.GetValue(anonymous) ?? variable(AnonymousVariable) ?? said?.Anonymous,
    };
}
