using Divvy.Commands.Output;

namespace Divvy.Cli.StoreAdmin;

/// <summary>Shows the progress of a long step on standard error: in one line on a terminal, and otherwise in a line
/// every few seconds. A short step shows nothing.</summary>
internal sealed class ProgressBar(CommandConsole console, string label, TimeProvider time) : IDisposable
{
    private const int Width = 25;

    private readonly TimeSpan interval = TimeSpan.FromSeconds(console.IsErrorInteractive ? 0.2 : 2);
    private long shownAt = time.GetTimestamp();
    private int percent;
    private bool isShown;

    /// <param name="share">The part that is done, from 0 to 1.</param>
    public void Report(double share)
    {
        if ((int)(100 * share) == percent)
            return;
        percent = (int)(100 * share);
        if (time.GetElapsedTime(shownAt) < interval)
            return;
        (shownAt, isShown) = (time.GetTimestamp(), true);
        var line = $"{label} [{new string('#', percent * Width / 100),-Width}] {percent}%";
        console.Error.Write(console.IsErrorInteractive ? $"\r{line}" : line + Environment.NewLine);
    }

    public void Dispose()
    {
        if (isShown && console.IsErrorInteractive)
            console.Error.Write($"\r{new string(' ', label.Length + Width + 8)}\r");
    }
}
