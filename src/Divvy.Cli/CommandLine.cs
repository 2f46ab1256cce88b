using System.CommandLine;
using System.CommandLine.Help;
using Divvy.Cli.Admin;
using Divvy.Cli.Databases;
using Divvy.Cli.Doctor;
using Divvy.Cli.Gateways;
using Divvy.Cli.Nodes;
using Divvy.Cli.Serving;
using Divvy.Cli.Serving.EtcdFlags;
using Divvy.Cli.StoreAdmin;
using Divvy.Cli.Streams;
using Divvy.Cli.Up;
using Divvy.Cli.Users;
using Divvy.Cli.Values;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;
using Divvy.Server;

namespace Divvy.Cli;

/// <summary>The command tree, and the one place where outcomes become exit codes.</summary>
internal static class CommandLine
{
    public static async Task<int> RunAsync(
        IReadOnlyList<string> arguments, CommandConsole console, CancellationToken cancellationToken)
    {
        var line = new Translation(arguments, console.Variable);
        foreach (var remark in line.Notes.Concat(line.Errors))
            await console.Error.WriteLineAsync($"divvy: {remark}", CancellationToken.None);
        if (line.Errors.Count > 0)
            return (int)ExitCode.Usage;
        ParseResult parsed;
        try
        {
            var root = Build(console);
            var words = Verbs.WithList(root, LabCommands.Arrange(root, line.Arguments));
            parsed = root.Parse(arguments.Count == 0 ? ["--help"] : words);
        }
        catch (InvalidOperationException failure)
        {
            // A validator asked for the value of an option, and what was given is none.
            await console.Error.WriteLineAsync(
                $"divvy: {line.AsTyped(ParseErrors.Plain(failure.Message))}", CancellationToken.None);
            return (int)ExitCode.Usage;
        }
        if (parsed.Errors.Count > 0 && parsed.Action is not HelpAction)
            return Refuse(parsed, line, console);
        var configuration = new InvocationConfiguration
        {
            Output = console.Output,
            Error = console.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        try
        {
            return await parsed.InvokeAsync(configuration, cancellationToken);
        }
        catch (Exception failure) when (failure is CommandException or ShardServerException)
        {
            var outcome = failure as CommandException ?? ServerFailures.ToCommand((ShardServerException)failure);
            await console.Error.WriteLineAsync($"divvy: {line.AsTyped(outcome.Message)}", CancellationToken.None);
            return (int)outcome.Code;
        }
        catch (Store.Disk.DiskException failure)
        {
            await console.Error.WriteLineAsync($"divvy: {failure.Message}", CancellationToken.None);
            return (int)ExitCode.Failed;
        }
        catch (OperationCanceledException)
        {
            await console.Error.WriteLineAsync("divvy: stopped before completion", CancellationToken.None);
            return (int)ExitCode.Failed;
        }
        catch (Exception failure)
        {
            await console.Error.WriteLineAsync(
                $"divvy: unexpected error, please report it: {failure}", CancellationToken.None);
            return (int)ExitCode.Failed;
        }
    }

    /// <summary>All commands, each with its options and its action.</summary>
    public static RootCommand Build(CommandConsole console)
    {
        var verb = new AdminVerb(console);
        var stream = new StreamVerb(console);
        var lab = LabCommands.Create(console, stream);
        var root = new RootCommand(
            "Divvy tells every instance of a sharded service which shards it owns, and moves them safely.")
        {
            LabCommands.IsInstalled ? UpCommand.Create(console) : LabCommands.CreateMissing("up"),
            ServerCommand.Create(console),
            NodeCommand.Create(console),
            GatewayCommand.Create(console),
            lab["client"],
            HotCommand.Create(console),
            lab["load"],
            NamespaceCommand.Create(verb),
            ShardCommand.Create(verb),
            InstanceCommand.Create(verb),
            EventCommand.Create(verb),
            HistoryCommand.Create(verb),
            HistoryCommand.CreateLinks(verb),
            PlanCommand.Create(verb),
            ApproveCommand.Create(verb),
            SafeCommand.Create(verb),
            DoctorCommand.Create(verb),
            ShardCommand.Move(verb),
            ShardCommand.Pin(verb),
            ShardCommand.Split(verb),
            ShardCommand.Merge(verb),
            ShardCommand.Unpin(verb),
            InstanceCommand.Cordon(verb),
            InstanceCommand.Uncordon(verb),
            InstanceCommand.Drain(verb),
            ValuesCommand.Create(verb),
            EntitiesCommand.Create(verb),
            ShapesCommand.Create(verb),
            QuarantineCommand.Create(verb),
            UsersCommand.Create(console),
            LoginCommand.Create(console),
            LoginCommand.Logout(console),
            LoginCommand.WhoAmI(verb),
            AuditCommand.Create(verb),
            lab["journal"],
            StoreCommand.Create(console),
            new DatabaseCommand(console).Create(),
            StreamCommand.Create(stream, lab["emulator"], lab["produce"], lab["consume"]),
            lab["lab"],
            lab["bench"],
            lab["bridge"],
        };
        NumberOptions.Teach(root);
        return root;
    }

    private static int Refuse(ParseResult parsed, Translation line, CommandConsole console)
    {
        foreach (var error in parsed.Errors)
            console.Error.WriteLine($"divvy: {line.AsTyped(ParseErrors.Plain(error.Message))}");
        if (Verbs.Suggest(parsed) is { Count: > 0 } meant)
            console.Error.WriteLine($"Did you mean '{string.Join("' or '", meant)}'?");
        console.Error.WriteLine($"Try '{Verbs.PathOf(parsed.CommandResult.Command)} --help'.");
        return (int)ExitCode.Usage;
    }
}
