using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Server;

namespace Divvy.Cli.Serving;

/// <summary>The options of <c>divvy server</c> about its connections. Their names are etcd's.</summary>
internal sealed class GrpcOptions
{
    private static readonly ConnectionOptions standard = new();

    private readonly Option<Duration> interval = TypedOption.Duration(
        "--grpc-keepalive-interval", new Duration(standard.KeepAliveInterval),
        "How long a connection may be idle before it is pinged; 0: no pings.");
    private readonly Option<Duration> timeout = TypedOption.Duration(
        "--grpc-keepalive-timeout", new Duration(standard.KeepAliveTimeout),
        "How long to wait for a ping response before closing the connection; 0: no pings.");
    private readonly Option<int> streams = TypedOption.Number(
        "--max-concurrent-streams", standard.MaxStreams, 1, int.MaxValue, "Maximum concurrent calls per connection.");

    public IReadOnlyList<Option> All => [interval, timeout, streams];

    public ConnectionOptions Read(ParseResult parsed) => new()
    {
        KeepAliveInterval = parsed.GetValue(interval).Value,
        KeepAliveTimeout = parsed.GetValue(timeout).Value,
        MaxStreams = parsed.GetValue(streams),
    };
}
