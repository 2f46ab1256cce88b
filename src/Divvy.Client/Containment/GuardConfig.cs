using Divvy.Client.Servers;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Containment;

/// <summary>What a <see cref="CrashGuard"/> knows of its host.</summary>
internal sealed record GuardConfig(
    string Namespace, string Instance, ServerChannels Servers, TimeProvider Time, ILogger Logger)
{
    /// <summary>How long work is recorded after a crash; zero: the guard does nothing.</summary>
    public required TimeSpan Watch { get; init; }

    /// <summary>Returns the current session; 0: there is none.</summary>
    public required Func<long> Session { get; init; }

    public required Func<long> NowMs { get; init; }

    /// <summary>Cancelled when the host has stopped.</summary>
    public required CancellationToken Ended { get; init; }
}
