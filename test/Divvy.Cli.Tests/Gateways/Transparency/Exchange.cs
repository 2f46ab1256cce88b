using System.Net;

namespace Divvy.Cli.Tests.Gateways.Transparency;

/// <summary>What an instance's port supports.</summary>
internal enum OwnerPort
{
    Http1,
    Http2,
    Dual,
    Tls,
}

internal enum ExchangeKind
{
    /// <summary>A request and then its response, of any size.</summary>
    Plain,

    /// <summary>The caller is idle until the owner has read its last part.</summary>
    SlowUpload,

    /// <summary>The owner is idle until the caller has read its headers, and then each part.</summary>
    SlowDownload,

    /// <summary>The caller sends the next part when it has the echo of the last one.</summary>
    Duplex,
    WebSocket,
    GrpcUnary,
    GrpcStream,
}

/// <summary>What a caller sends and how the owner responds. The seed decides all of it.</summary>
internal sealed class Exchange
{
    /// <summary>More than Kestrel's default limit.</summary>
    private const int HugeBytes = 35_000_000;

    private static readonly byte[] Noise = MakeNoise();

    public Exchange(int seed)
    {
        var dice = new Random(seed);
        var isHuge = seed % 200 == 7;
        Seed = seed;
        Port = Pick(dice, Enum.GetValues<OwnerPort>());
        Version = Port == OwnerPort.Http2 || dice.Next(2) == 0 ? HttpVersion.Version20 : HttpVersion.Version11;
        DirectVersion = Port == OwnerPort.Http1 ? HttpVersion.Version11 : Version;
        Kind = isHuge || dice.Next(2) == 0 ? ExchangeKind.Plain : Pick(dice, [.. Enum.GetValues<ExchangeKind>().Where(Supports)]);
        var hasBody = isHuge || Kind is ExchangeKind.SlowUpload or ExchangeKind.Duplex || dice.Next(3) == 0;
        Method = hasBody ? Pick(dice, ["POST", "PUT", "PATCH"]) : Pick(dice, ["GET", "GET", "GET", "DELETE"]);
        Path = "/" + Text(dice, dice.Next(10) == 0 ? 30_000 : 20) + "?q=" + Text(dice, dice.Next(10) == 0 ? 10_000 : 20);
        RequestHeaders = Headers(dice, "x-request");
        ResponseHeaders = Headers(dice, "x-response");
        Trailers = DirectVersion.Major == 2 && dice.Next(2) == 0 ? Headers(dice, "x-trailer", mayBeLarge: false) : [];
        Sent = isHuge ? [Noise.AsMemory(0, HugeBytes)] : hasBody || Kind >= ExchangeKind.WebSocket ? Parts(dice) : [];
        Returned = Parts(dice);
        StatesRequestLength = Kind == ExchangeKind.Plain && dice.Next(2) == 0;
        StatesResponseLength = Kind == ExchangeKind.Plain && dice.Next(2) == 0;
        ExpectsContinue = Kind == ExchangeKind.Plain && hasBody && dice.Next(4) == 0;
        Status = Pick(dice, [200, 200, 200, 201, 404, 421, 500, 503]);
        ContentType = Pick(dice, ["application/octet-stream", "application/x-ndjson", "text/event-stream"]);
        GrpcStatus = Pick(dice, [0, 0, 5, 9]);
        OwnerSendsHeadersFirst = dice.Next(2) == 0;
    }

    public int Seed { get; }

    public OwnerPort Port { get; }

    public ExchangeKind Kind { get; }

    /// <summary>What the caller uses with a gateway.</summary>
    public Version Version { get; }

    /// <summary>What the caller uses with the owner.</summary>
    public Version DirectVersion { get; }

    public string Method { get; }

    public string Path { get; }

    public Dictionary<string, string> RequestHeaders { get; }

    public Dictionary<string, string> ResponseHeaders { get; }

    public Dictionary<string, string> Trailers { get; }

    /// <summary>The parts of the request's body, or its messages.</summary>
    public ReadOnlyMemory<byte>[] Sent { get; }

    public ReadOnlyMemory<byte>[] Returned { get; }

    public bool StatesRequestLength { get; }

    public bool StatesResponseLength { get; }

    public bool ExpectsContinue { get; }

    public int Status { get; }

    public string ContentType { get; }

    /// <summary>A unary call that fails has a response of trailers only.</summary>
    public int GrpcStatus { get; }

    /// <summary>In a gRPC stream, the caller waits for them before its first message.</summary>
    public bool OwnerSendsHeadersFirst { get; }

    public override string ToString() =>
        $"seed {Seed}: {Kind} {Method} over HTTP/{Version} to a port of {Port}, {Sent.Sum(part => part.Length)} bytes";

    /// <summary>Leaves out what the gateway's guide lists as not supported.</summary>
    private bool Supports(ExchangeKind kind) => kind switch
    {
        ExchangeKind.Duplex or ExchangeKind.GrpcUnary or ExchangeKind.GrpcStream => DirectVersion.Major == 2,
        ExchangeKind.WebSocket => Port != OwnerPort.Http2,
        _ => true,
    };

    private static ReadOnlyMemory<byte>[] Parts(Random dice) =>
    [
        .. Enumerable.Range(0, dice.Next(1, 5))
            .Select(_ => dice.Next(40) == 0 ? 1_500_000 : dice.Next(4) == 0 ? 70_000 : 200)
            .Select(most => (ReadOnlyMemory<byte>)Noise.AsMemory(dice.Next(1_000), dice.Next(1, most))),
    ];

    /// <summary>A few, or more than Kestrel's default limits allow, by their number or their size.</summary>
    private static Dictionary<string, string> Headers(Random dice, string prefix, bool mayBeLarge = true)
    {
        var shape = mayBeLarge ? dice.Next(12) : -1;
        var count = shape == 0 ? dice.Next(100, 300) : dice.Next(1, 4);
        return Enumerable.Range(0, count).ToDictionary(i => $"{prefix}-{i}", _ => Text(dice, shape == 1 ? 40_000 : 30));
    }

    private static string Text(Random dice, int most) => dice.GetString("abcXYZ019-_~", dice.Next(1, most));

    private static T Pick<T>(Random dice, T[] from) => from[dice.Next(from.Length)];

    private static byte[] MakeNoise()
    {
        var noise = new byte[HugeBytes];
        new Random(0).NextBytes(noise);
        return noise;
    }
}
