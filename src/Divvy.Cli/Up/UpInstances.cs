using System.Globalization;
using Divvy.Commands.Processes;

namespace Divvy.Cli.Up;

/// <summary>The instances of <c>divvy up</c>, one child process each.</summary>
internal sealed class UpInstances(UpSettings settings, string servers, Action<string> report) : IAsyncDisposable
{
    /// <summary>Tried first, so that there is something to remember.</summary>
    private const int PreferredPort = 9001;

    private readonly UpChildren children = new(
        report, "its shards move to the others when its session expires");

    /// <summary>Where the first instance answers /echo.</summary>
    public int FirstPort { get; private set; }

    /// <summary>Starts them and waits until all have a session.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        FirstPort = settings.Instances == 0 ? 0 : FreePort.Find(settings.Instances, PreferredPort);
        await Task.WhenAll(Enumerable.Range(1, settings.Instances).Select(StartOneAsync)).WaitAsync(cancellationToken);
    }

    /// <summary>Asks all to drain and waits for them.</summary>
    public ValueTask DisposeAsync() => children.DisposeAsync();

    private Task StartOneAsync(int number)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"instance-{number}");
        string[] arguments =
        [
            "client", "--server", servers, "--namespace", UpSettings.Namespace,
            "--id", id, "--clients", "1", "--duration", "0s",
            "--http", (FirstPort + number - 1).ToString(CultureInfo.InvariantCulture),
            "--journal", Path.Combine(settings.Folder, $"{id}.journal"),
            // When everything ends there is nobody left to take the shards: that must not take long to find out.
            "--drain-timeout", "1s",
        ];
        return children.StartAsync(id, arguments, ReadyPhrases.Instances);
    }
}
