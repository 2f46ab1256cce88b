using System.CommandLine;

namespace Divvy.Commands.Parsing;

/// <summary>Commands whose arguments and options come from several places.</summary>
internal static class CommandSymbols
{
    public static Command Create(string name, string description, IEnumerable<Symbol> symbols)
    {
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
                command.Add(argument);
            else if (symbol is Option option)
                command.Add(option);
        }
        return command;
    }

    /// <summary>Lets a group of options stand in a command's initializer.</summary>
    public static void Add(this Command command, IEnumerable<Option> options)
    {
        foreach (var option in options)
            command.Add(option);
    }
}
