using System.Text;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>The bytes that <c>divvy values set</c> stores.</summary>
internal static class ValueInput
{
    /// <summary>Leaves room for indentation and UTF-16.</summary>
    private const int MaxJsonFileBytes = 8 * ValueLineParser.MaxValueBytes;

    /// <summary>The argument, or the content of the file. Unless it is raw, it must be JSON, and is compacted.
    /// </summary>
    /// <exception cref="CommandException">The input is missing, invalid or too large.</exception>
    public static byte[] Read(string? argument, string? path, bool isRaw, CommandConsole console)
    {
        if (argument is null == path is null)
            throw new CommandException(ExitCode.Usage, "specify either VALUE or --file");
        var bytes = path is null ? Encoding.UTF8.GetBytes(argument!) : ReadFile(path, isRaw, console);
        if (!isRaw && !ValueText.IsJson(bytes))
        {
            throw new CommandException(
                ExitCode.Usage,
                "the value is not JSON. A string needs quotes that the shell keeps, as in '\"text\"'. For another"
                    + " serializer's bytes, use --raw");
        }
        return (isRaw ? bytes : ValueText.Compact(bytes)) is { Length: <= ValueLineParser.MaxValueBytes } value
            ? value
            : throw TooLarge();
    }

    private static byte[] ReadFile(string path, bool isRaw, CommandConsole console)
    {
        using var file = ValueFiles.OpenRead(path, console);
        try
        {
            var bytes = new byte[MaxJsonFileBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length == bytes.Length ? throw TooLarge()
                : isRaw ? bytes[..length]
                : ToUtf8(new MemoryStream(bytes, 0, length));
        }
        catch (Exception failure) when (failure is IOException or FormatException)
        {
            throw new CommandException(
                failure is IOException ? ExitCode.Failed : ExitCode.Usage,
                $"cannot read {ValueFiles.NameOf(path)}: {failure.Message}",
                failure);
        }
    }

    private static byte[] ToUtf8(Stream text)
    {
        var (lines, all) = (new LineReader(text), new List<byte>());
        while (lines.TryRead(out var line))
        {
            all.AddRange(line);
            all.Add((byte)'\n');
        }
        return [.. all];
    }

    private static CommandException TooLarge() =>
        new(ExitCode.Usage, $"the value has more than {ValueLineParser.MaxValueBytes} bytes, which no store accepts");
}
