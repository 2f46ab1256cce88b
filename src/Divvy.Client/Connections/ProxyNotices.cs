using System.Collections.Concurrent;

namespace Divvy.Client.Connections;

/// <summary>Remembers what an application has logged about proxies. Thread-safe.</summary>
internal sealed class ProxyNotices
{
    private readonly ConcurrentDictionary<string, bool> fallbacks = new(StringComparer.Ordinal);
    private bool hasFailed;

    public bool IsFirstFallback(string protocol) => fallbacks.TryAdd(protocol, true);

    public bool IsFirstFailure() => !Interlocked.Exchange(ref hasFailed, true);
}
