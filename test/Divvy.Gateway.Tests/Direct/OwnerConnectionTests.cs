using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Divvy.Gateway.Direct;
using Divvy.Gateway.Headers;
using Divvy.TestKit;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Gateway.Tests.Direct;

/// <summary>Seeded responses, intact and damaged, read by the direct path and by <see cref="SocketsHttpHandler"/>.
/// <c>DIVVY_FUZZ_SEEDS</c> sets the number of seeds.</summary>
[Trait("Category", "Slow")]
public sealed class OwnerConnectionTests : IDisposable
{
    private static readonly int Seeds =
        int.Parse(Environment.GetEnvironmentVariable("DIVVY_FUZZ_SEEDS") ?? RunLength.Pick("500", "2000"), CultureInfo.InvariantCulture);

    private static readonly string[] Headers =
    [
        "X-A: 1", "x-a:2", "X-B: \t b c ", "X-Empty:", "Set-Cookie: a=1; Path=/", "X-Hop: 1", "Connection: X-Hop",
        "Connection: keep-alive", "Connection: close, x-hop", "Keep-Alive: timeout=5", "X-Text: é",
    ];

    private static readonly string[] Insertions =
    [
        "\r\n", "\n", "\r", "\0", " ", "\t", ":", ";", ",", "0", "f", "-", "+", "\r\n\r\n", "0\r\n\r\n",
        "Content-Length: 1\r\n", "Transfer-Encoding: chunked\r\n", "HTTP/1.1 200 OK\r\n",
    ];

    private readonly TcpListener listener = new(IPAddress.Loopback, 0);

    public OwnerConnectionTests() => listener.Start();

    [Fact]
    public async Task ValidResponse_IsReadAsHttpClientReadsIt()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var dice = new Random(seed);
            var (wire, mayKeep) = Generate(dice);
            var (outcome, read) = await ReadDirectAsync(wire, dice);
            read.ShouldNotBeNull($"seed {seed}").ShouldBe(await ReadWithHttpClientAsync(wire), $"seed {seed}");
            (outcome == DirectOutcome.Answered).ShouldBe(mayKeep, $"seed {seed}");
        }
    }

    /// <summary>Where two clients disagree about a response, one caller could get part of another's.</summary>
    [Fact]
    public async Task DamagedResponse_IsRejectedOrReadAsHttpClientReadsIt()
    {
        var accepted = 0;
        var wrong = new List<string>();
        for (var seed = 0; seed < Seeds; seed++)
        {
            var dice = new Random(seed);
            var wire = Damage(Generate(dice).Wire, dice);
            if ((await ReadDirectAsync(wire, dice)).Read is not { } read)
                continue;
            accepted++;
            if (await ReadWithHttpClientAsync(wire) is var expected && read != expected)
                wrong.Add($"seed {seed}: {Show(Encoding.Latin1.GetString(wire))} is {Show(read)}, not {Show(expected)}");
        }
        string.Join('\n', wrong.Take(20)).ShouldBeEmpty();
        accepted.ShouldBeInRange(Seeds / 10, Seeds * 9 / 10);
    }

    public void Dispose() => listener.Dispose();

    private static (byte[] Wire, bool MayKeep) Generate(Random dice)
    {
        var status = dice.GetItems([200, 200, 200, 204, 304, 404, 500], 1)[0];
        var text = new StringBuilder(dice.Next(8) == 0 ? "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" : "");
        text.Append($"HTTP/1.1 {status} Reason\r\n");
        var headers = dice.GetItems(Headers, dice.Next(5));
        text.AppendJoin("", headers.Select(header => header + "\r\n"));
        if (dice.Next(30) == 0)
            text.Append($"X-Long: {new string('x', dice.Next(16_000, 50_000))}\r\n");
        var body = dice.GetString("ab0\r\n", dice.Next(20) == 0 ? dice.Next(40_000) : dice.Next(30));
        var framing = status is 204 or 304 ? -1 : dice.Next(5);
        text.Append(framing switch
        {
            -1 => "\r\n",
            0 => $"\r\n{body}",
            1 or 2 => $"Content-Length: {body.Length}\r\n\r\n{body}",
            _ => "Transfer-Encoding: chunked\r\n\r\n"
                + string.Concat(body.Chunk(dice.Next(1, body.Length + 2)).Select(chunk =>
                    $"{chunk.Length:x}{(dice.Next(4) == 0 ? ";a=b" : "")}\r\n{new string(chunk)}\r\n"))
                + (dice.Next(4) == 0 ? "0\r\nX-Trailer: 1\r\n\r\n" : "0\r\n\r\n"),
        });
        return (Encoding.UTF8.GetBytes(text.ToString()), framing != 0 && !headers.Any(one => one.Contains("close")));
    }

    private static byte[] Damage(byte[] valid, Random dice)
    {
        var wire = valid.ToList();
        for (var changes = dice.Next(1, 4); changes > 0 && wire.Count > 0; changes--)
        {
            var at = dice.Next(wire.Count);
            switch (dice.Next(7))
            {
                case 0:
                    wire.RemoveRange(at, wire.Count - at);
                    break;
                case 1 or 2:
                    wire.RemoveAt(at);
                    break;
                case 3:
                    wire[at] = (byte)dice.Next(256);
                    break;
                default:
                    wire.InsertRange(at, Encoding.ASCII.GetBytes(dice.GetItems(Insertions, 1)[0]));
                    break;
            }
        }
        return [.. wire];
    }

    private static string Show(string text) => Regex.Escape(text[..Math.Min(text.Length, 200)]);

    private static string Describe(int status, IHeaderDictionary headers, byte[] body)
    {
        var lines = from header in headers
                    where !header.Key.Equals("Content-Length", StringComparison.OrdinalIgnoreCase)
                    select $"{header.Key.ToUpperInvariant()}: {string.Join('|', header.Value.ToArray())}";
        return $"{status}\n{string.Join('\n', lines.Order(StringComparer.Ordinal))}\n{Convert.ToHexString(body)}";
    }

    /// <summary>The text is null if the caller got no complete response.</summary>
    private async Task<(DirectOutcome Outcome, string? Read)> ReadDirectAsync(byte[] wire, Random dice)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint);
        using var connection = new OwnerConnection(socket);
        using var owner = await listener.AcceptSocketAsync();
        // A reset leaves no port waiting, however many seeds run.
        (owner.NoDelay, owner.LingerState) = (true, new LingerOption(true, 0));
        using var body = new MemoryStream();
        var lifetime = new Lifetime();
        var context = new DefaultHttpContext { Request = { Method = "GET" }, Response = { Body = body } };
        context.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        var exchange = connection.ExchangeAsync(context).AsTask();
        try
        {
            for (var at = 0; at < wire.Length;)
                at += await owner.SendAsync(wire.AsMemory(at, dice.Next(1, wire.Length - at + 1)));
            owner.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The response was rejected before all of it was sent.
        }
        var outcome = await exchange.WaitAsync(TimeSpan.FromSeconds(30));
        await context.Response.BodyWriter.FlushAsync();
        return outcome == DirectOutcome.NotAnswered || lifetime.IsAborted
            ? (outcome, null)
            : (outcome, Describe(context.Response.StatusCode, context.Response.Headers, body.ToArray()));
    }

    private static async Task<string> ReadWithHttpClientAsync(byte[] wire)
    {
        using var client = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ResponseHeaderEncodingSelector = (_, _) => Encoding.UTF8,
            ConnectCallback = (_, _) => new(new Replay(wire)),
        });
        try
        {
            using var response = await client.GetAsync("http://127.0.0.1/");
            var headers = new HeaderDictionary();
            foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
                headers[name] = values.ToArray();
            HopHeaders.RemoveNamed(headers, headers["Connection"]);
            headers.Keys.Where(HopHeaders.Contains).ToList().ForEach(name => headers.Remove(name));
            return Describe((int)response.StatusCode, headers, await response.Content.ReadAsByteArrayAsync());
        }
        catch (HttpRequestException failure)
        {
            return $"rejected: {failure.GetBaseException().Message}";
        }
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public bool IsAborted { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsAborted = true;
    }

    /// <summary>A connection that discards the request and returns a response.</summary>
    private sealed class Replay(byte[] response) : MemoryStream(response)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken) => default;
    }
}
