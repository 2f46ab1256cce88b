using System.CommandLine;
using System.CommandLine.Parsing;
using System.Numerics;

namespace Divvy.Commands.Parsing;

/// <summary>Has every number of a command tree read by <see cref="NumberText"/>.</summary>
internal static class NumberOptions
{
    public static void Teach(Command command)
    {
        foreach (var symbol in command.Options.Concat<Symbol>(command.Arguments))
        {
            Teach<int>(symbol, NumberText.ReadWhole, "a whole number");
            Teach<long>(symbol, NumberText.ReadWhole, "a whole number");
            Teach<double>(symbol, NumberText.Read, "a number");
        }
        foreach (var below in command.Subcommands)
            Teach(below);
    }

    private static void Teach<T>(Symbol symbol, Func<string, decimal?> read, string kind)
        where T : struct, INumber<T>, IMinMaxValue<T>
    {
        if (symbol is Option<T> plain)
            plain.CustomParser ??= result => Parse(result) ?? default;
        else if (symbol is Option<T?> optional)
            optional.CustomParser ??= Parse;
        else if (symbol is Argument<T?> argument)
            argument.CustomParser ??= Parse;

        T? Parse(ArgumentResult result)
        {
            if (result.Tokens is not [{ Value: var text }])
                return null;
            var number = read(text);
            if (number >= decimal.CreateSaturating(T.MinValue) && number <= decimal.CreateSaturating(T.MaxValue))
                return T.CreateChecked(number.Value);
            result.AddError(
                $"Cannot parse argument '{text}' for {(symbol is Option ? "option " : "")}'{symbol.Name}': "
                    + (number is null ? $"it must be {kind}. Write 1500, 1_500 or 1.5k." : "it is too large."));
            return null;
        }
    }
}
