using System.CommandLine;
using Divvy.Access.Text;

namespace Divvy.Commands.Output;

/// <summary>One use of a command: what was typed, and how to show the answer.</summary>
internal record CommandCall(CommandConsole Console, ParseResult Parsed, OutputFormat Format)
{
    /// <summary>Prints an answer: as it came, or as a table. Why that is empty goes to the standard error, where no
    /// script takes it for a row.</summary>
    public void Show<T>(T answer, Func<T, TextTable> table, string whyEmpty = "There is none.")
    {
        if (Format == OutputFormat.Json)
        {
            Console.WriteJson(answer);
            return;
        }
        var rows = table(answer);
        rows.WriteTo(Console.Output);
        if (rows.IsEmpty)
            Console.Error.WriteLine(SafeText.Visible(whyEmpty));
    }

    /// <summary>Prints one thing: as it is, or as lines.</summary>
    public void Say<T>(T answer, params IEnumerable<string> lines)
    {
        if (Format == OutputFormat.Json)
            Console.WriteJson(answer);
        else
            Note(lines);
    }

    /// <summary>Progress: for people only.</summary>
    public void Note(params IEnumerable<string> lines)
    {
        foreach (var line in Format == OutputFormat.Json ? [] : lines)
            Console.Output.WriteLine(SafeText.Visible(line));
    }
}
