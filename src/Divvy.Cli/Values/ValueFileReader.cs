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
    private readonly ExportFrame frame = new();

    /// <inheritdoc cref="ExportFrame.IsConfirmed"/>
    public bool IsConfirmed => frame.IsConfirmed;

    /// <summary>The number of the line that was read last.</summary>
    public long Line => lines.Number;

    /// <summary>Null: the file has ended.</summary>
    /// <exception cref="CommandException">The file is invalid or incomplete, or cannot be read.</exception>
    public ValueView? Read()
    {
        try
        {
            while (lines.TryRead(out var line))
            {
                if (frame.TryTake(line) || ValueLineParser.Parse(line) is not { } value)
                    continue;
                frame.TakeValue();
                return value;
            }
            frame.TakeEndOfFile();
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
