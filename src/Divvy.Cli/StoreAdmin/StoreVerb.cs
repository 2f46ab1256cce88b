using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;

namespace Divvy.Cli.StoreAdmin;

/// <summary>Makes the commands of <c>divvy store</c>: each gets <c>-o</c>, and the endpoint options if it asks a
/// running store.</summary>
internal sealed class StoreVerb(CommandConsole console)
{
    public ProgressBar Progress(string label) => new(console, label, TimeProvider.System);

    /// <summary>A command to a running store.</summary>
    public Command Running(
        string name,
        string description,
        IEnumerable<Symbol> symbols,
        Func<StoreCall, CancellationToken, Task<ExitCode>> run)
    {
        var endpoints = new EndpointOptions();
        var format = OutputOption.Create();
        var command = CommandSymbols.Create(name, description, [.. symbols, .. endpoints.All, format]);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            await using var client = await endpoints.OpenAsync(parsed, console, cancellationToken);
            var call = new StoreCall(client, console, parsed, parsed.GetValue(format));
            return (int)await run(call, cancellationToken);
        });
        return command;
    }

    /// <summary>A command about files, while no server runs on them.</summary>
    public Command Offline<T>(
        string name,
        string description,
        IEnumerable<Symbol> symbols,
        Func<ParseResult, T> run,
        Func<T, string> sentence)
    {
        var format = OutputOption.Create();
        var command = CommandSymbols.Create(name, description, [.. symbols, format]);
        command.SetAction(parsed =>
        {
            var result = Guarded(() => run(parsed));
            console.Write(parsed.GetValue(format), result, (writer, done) => writer.WriteLine(sentence(done)));
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static T Guarded<T>(Func<T> run)
    {
        try
        {
            return run();
        }
        catch (Store.Disk.DiskException failure) when (failure.IsInUse)
        {
            throw new CommandException(ExitCode.Conflict, $"{failure.Message} Stop the server first.", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failed, failure.Message, failure);
        }
        catch (ArgumentException failure)
        {
            throw new CommandException(ExitCode.Usage, failure.Message, failure);
        }
    }
}
