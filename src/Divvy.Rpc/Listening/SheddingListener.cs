using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace Divvy.Rpc.Listening;

/// <summary>Closes new connections while the process is close to its limit of open files. Without free descriptors
/// the store cannot open its next log segment, and .NET aborts when it cannot start a thread.</summary>
internal sealed partial class SheddingListener(IConnectionListener inner, ILogger logger) : IConnectionListener
{
    private const long Reserve = 256;

    private readonly long limit = ReadLimit();
    private bool hasWarned;

    public EndPoint EndPoint => inner.EndPoint;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await inner.AcceptAsync(cancellationToken).ConfigureAwait(false) is { } connection)
        {
            // A new descriptor gets the lowest free number, so all below it are in use.
            var descriptor = connection.Features.Get<IConnectionSocketFeature>()?.Socket.SafeHandle;
            if ((descriptor?.DangerousGetHandle() ?? 0) < limit - Math.Min(Reserve, limit / 4))
                return connection;
            if (!hasWarned)
                LogShedding(logger, EndPoint, limit);
            hasWarned = true;
            connection.Abort();
            await connection.DisposeAsync().ConfigureAwait(false);
        }

        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private static long ReadLimit()
    {
        const string Limits = "/proc/self/limits", Row = "Max open files";
        var line = File.Exists(Limits)
            ? File.ReadLines(Limits).FirstOrDefault(line => line.StartsWith(Row, StringComparison.Ordinal))
            : null;
        return long.TryParse(line?[Row.Length..].TrimStart().Split(' ')[0], out var soft) ? soft : long.MaxValue;
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Closing new connections to {EndPoint}: the process is close to its limit of {Limit} open files (ulimit -n)")]
    private static partial void LogShedding(ILogger logger, EndPoint endPoint, long limit);
}
