using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Says once of each endpoint what looks like a mistake. Thread-safe.</summary>
internal sealed partial class EndpointWarnings(ILogger logger)
{
    private static readonly object Said = new();

    private readonly ConditionalWeakTable<Endpoint, object> warned = [];

    /// <param name="endpoint">Null: no endpoint, such as a static file; nothing is said.</param>
    public void ReachedWithoutKey(Endpoint? endpoint)
    {
        if (endpoint is not null && warned.TryAdd(endpoint, Said))
            LogReachedWithoutKey(endpoint.DisplayName ?? "?");
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Endpoint {Endpoint} was reached without a key and runs outside of every shard. If it works on a"
            + " shard's state, add RequireShard(...) to its mapping; otherwise ignore this. This is logged once")]
    private partial void LogReachedWithoutKey(string endpoint);
}
