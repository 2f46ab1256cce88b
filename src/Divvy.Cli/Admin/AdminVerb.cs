using System.CommandLine;
using Divvy.Access.Text;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;

namespace Divvy.Cli.Admin;

/// <summary>Makes the commands over the admin API: each gets <c>--server</c> and <c>-o</c> and, if it is about one
/// namespace, <c>--namespace</c>.</summary>
internal sealed class AdminVerb(CommandConsole console)
{
    /// <summary>A command about one namespace.</summary>
    public Command InNamespace(
        string name, string description, IEnumerable<Symbol> symbols, Func<AdminCall, CancellationToken, Task> run)
    {
        var space = NamespaceOption.Create();
        return Create(name, description, [.. symbols, space], parsed => Checked(parsed.GetRequiredValue(space)), run);
    }

    /// <summary>Returns the name of a namespace, unless it would change the route of a request.</summary>
    public static string Checked(string space) => space is "" || space.Contains('/')
        ? throw new CommandException(
            ExitCode.NotFound, $"'{SafeText.Visible(space)}' is not the name of a namespace: see 'divvy ns list'")
        : space;

    /// <summary>A command about all namespaces.</summary>
    public Command Global(
        string name, string description, IEnumerable<Symbol> symbols, Func<AdminCall, CancellationToken, Task> run) =>
        Create(name, description, symbols, _ => "", run);

    private Command Create(
        string name,
        string description,
        IEnumerable<Symbol> symbols,
        Func<ParseResult, string> space,
        Func<AdminCall, CancellationToken, Task> run)
    {
        var server = ServerListOption.Create();
        var credentials = new CredentialOptions();
        var format = OutputOption.Create();
        var command = CommandSymbols.Create(name, description, [.. symbols, server, format, .. credentials.All]);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var servers = ServerListOption.Read(parsed.GetValue(server), console);
            using var client = new AdminClient(servers, credentials.Read(parsed, console, servers));
            var call = new AdminCall(client, console, parsed, space(parsed), parsed.GetValue(format));
            await run(call, cancellationToken);
            return (int)ExitCode.Ok;
        });
        return command;
    }
}
