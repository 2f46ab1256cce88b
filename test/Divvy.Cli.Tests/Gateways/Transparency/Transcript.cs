using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Divvy.Cli.Tests.Gateways.Transparency;

/// <summary>What the caller and the owner have seen of an exchange on one way.</summary>
internal sealed class Transcript(Exchange exchange) : IDisposable
{
    /// <summary>The header by which the owner finds the transcript.</summary>
    public const string Header = "x-transcript";

    /// <summary>They describe one connection or one moment, or docs/guides/gateway.md lists them.</summary>
    private static readonly string[] Ignored =
    [
        Header, "connection", "transfer-encoding", "content-length", "upgrade", "sec-websocket-key", "date",
        "x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "traceparent", "age", "cache-status",
    ];

    private readonly ConcurrentQueue<string> lines = new();
    private int runs;

    public Exchange Exchange => exchange;

    public string Id { get; } = Guid.NewGuid().ToString("n");

    /// <summary>Released by the receiver for each part that it has read, so that the sender can wait for that.</summary>
    public SemaphoreSlim Received { get; } = new(0);

    public IEnumerable<string> Lines => lines.Order(StringComparer.Ordinal);

    public int CountRun() => Interlocked.Increment(ref runs);

    public void Note(string line) => lines.Enqueue(line);

    public void Note(string what, ReadOnlySpan<byte> bytes) =>
        Note($"{what}: {bytes.Length} bytes, {Convert.ToHexString(SHA256.HashData(bytes))}");

    public void Note(string what, string header, string value)
    {
        var name = header.ToLowerInvariant();
        var isDocumented = Ignored.Contains(name) || name.StartsWith("divvy-", StringComparison.Ordinal)
            || (name == "host" && exchange.Port == OwnerPort.Tls)
            || (name == "expect" && exchange.StatesRequestLength && exchange.Sent.Sum(part => part.Length) > 1 << 20);
        if (!isDocumented)
            Note($"{what} {name}: {value}");
    }

    /// <summary>Reads a body part by part, and then to its end.</summary>
    public async Task ReadAsync(string what, Stream body, ReadOnlyMemory<byte>[] parts, Func<byte[], Task>? then = null)
    {
        for (var i = 0; i < parts.Length; i++)
        {
            var part = new byte[parts[i].Length];
            await body.ReadExactlyAsync(part);
            Note($"{what} {i}", part);
            await (then?.Invoke(part) ?? Task.CompletedTask);
        }
        Note($"{what} is followed by {await body.ReadAsync(new byte[1])} bytes");
    }

    public Task AcknowledgeAsync(byte[] part) => Task.FromResult(Received.Release());

    public void Dispose() => Received.Dispose();
}
