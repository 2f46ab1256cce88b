using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>Reads the values of a JSON Lines file one at a time.</summary>
/// <param name="stream">The file's content.</param>
/// <param name="path">What errors call it.</param>
internal sealed class ValueFileReader(Stream stream, string path)
{
    private readonly LineReader lines = new(stream);

    /// <summary>The number of the line that was read last.</summary>
    public long Line => lines.Number;

    /// <summary>Null: the file has ended.</summary>
    /// <exception cref="CommandException">A line is invalid, or the file cannot be read.</exception>
    public ValueView? Read()
    {
        try
        {
            while (lines.TryRead(out var line))
            {
                if (ValueLineParser.Parse(line) is { } value)
                    return value;
            }
            return null;
        }
        catch (FormatException failure)
        {
            throw new CommandException(
                ExitCode.Usage, SafeText.Visible($"{path}, line {Math.Max(1, Line)}: {failure.Message}"), failure);
        }
        catch (IOException failure)
        {
            throw new CommandException(ExitCode.Failed, $"cannot read {path}: {failure.Message}", failure);
        }
    }
}
