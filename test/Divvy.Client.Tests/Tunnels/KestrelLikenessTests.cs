using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Divvy.Client.Tunnels.Serving;
using Divvy.TestKit;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Divvy.Client.Tests.Tunnels;

/// <summary>A handler sees and causes the same through a tunnel as on Kestrel's own connection.</summary>
public sealed class KestrelLikenessTests
{
    private static readonly Dictionary<string, Func<HttpContext, Action<object?>, Task>> Handlers = new()
    {
        ["mirror"] = async (http, note) =>
        {
            var request = http.Request;
            note((request.Method, request.Protocol, request.Scheme, request.PathBase, request.Path, request.QueryString));
            note(string.Join('|', request.Headers.Where(one => one.Key != "traceparent").Select(one => $"{one}").Order()));
            note((http.Connection.LocalPort, http.Connection.RemoteIpAddress, http.WebSockets.IsWebSocketRequest, request.Body.CanSeek));
            note((http.TraceIdentifier.StartsWith(http.Connection.Id, StringComparison.Ordinal), Activity.Current?.Parent is null));
            http.Features.GetRequiredFeature<IHttpMinResponseDataRateFeature>().MinDataRate = null;
            note(http.Features.Get<IConnectionItemsFeature>()?.Items.ContainsKey("login"));
            await request.BodyReader.CopyToAsync(http.Response.BodyWriter);
        },
        ["callbacks"] = (http, note) =>
        {
            foreach (var name in "ab")
            {
                http.Response.OnStarting(() => Task.Run(() => http.Response.Headers.Append("X-Order", $"{name}")));
                http.Response.OnCompleted(() => Task.Run(() => note(name)));
            }
            http.Response.OnCompleted(() => throw new InvalidDataException());
            return Task.CompletedTask;
        },
        ["callback throws"] = (http, _) =>
        {
            http.Response.OnStarting(() => throw new InvalidDataException());
            return Task.CompletedTask;
        },
        ["started"] = async (http, note) =>
        {
            await http.Response.StartAsync();
            note(Record.Exception(() => http.Response.StatusCode = 404)?.GetType());
            note(Record.Exception(() => http.Response.Headers.ETag = "a")?.GetType());
            note(Record.Exception(() => http.Response.OnStarting(() => Task.CompletedTask))?.GetType());
        },
        ["throws"] = (http, _) =>
        {
            http.Response.Headers.ETag = "a";
            throw new InvalidDataException();
        },
        ["throws late"] = async (http, _) =>
        {
            await http.Response.WriteAsync("a");
            throw new InvalidDataException();
        },
        ["aborts"] = (http, _) => Task.Run(http.Abort),
        ["too short"] = (http, _) => WriteAsync(http, 9, "short"),
        ["too long"] = (http, _) => WriteAsync(http, 2, "long"),
        ["nothing of its length"] = (http, _) => Task.FromResult(http.Response.ContentLength = 3),
        ["exact"] = (http, _) => WriteAsync(http, 5, "exact"),
        ["not flushed"] = (http, _) => Task.Run(() => http.Response.BodyWriter.Write("late"u8)),
        ["hop headers"] = (http, _) => Task.FromResult(
            (http.Response.Headers.AltSvc, http.Response.Headers.ProxyAuthenticate, http.Response.Headers.StrictTransportSecurity) = ("a", "b", "c")),
        ["misdirected"] = (http, _) => Task.FromResult(http.Response.StatusCode = 421),
        ["unavailable"] = (http, _) => Results.Text("busy", statusCode: 503).ExecuteAsync(http),
        ["no content"] = (http, _) => Task.FromResult(http.Response.StatusCode = 204),
        ["no content with a body"] = (http, _) =>
        {
            http.Response.StatusCode = 204;
            return http.Response.WriteAsync("abc");
        },
        ["reason"] = (http, _) => Task.FromResult(http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = "Fine"),
        ["line break"] = (http, _) => Task.FromResult(http.Response.Headers.Location = "a\r\nSet-Cookie: b"),
        ["not ASCII"] = (http, _) => Task.FromResult(http.Response.Headers.Location = "ü"),
        ["large head"] = (http, _) => Task.FromResult(http.Response.Headers.SetCookie = new([new('a', 25_000), new('b', 25_000)])),
        ["large body"] = (http, _) => http.Response.WriteAsync(string.Concat(Enumerable.Range(0, 400_000))),
        ["own chunks"] = (http, _) =>
        {
            http.Response.Headers.TransferEncoding = "chunked";
            return http.Response.WriteAsync("A;x=1\r\n0123\r\n6789\r\n1\r\nz\r\n0\r\n\r\n");
        },
        ["completes early"] = async (http, note) =>
        {
            await http.Response.CompleteAsync();
            note((http.Response.HasStarted, http.RequestAborted.IsCancellationRequested));
        },
        ["size limit"] = (http, _) =>
        {
            http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = 2;
            return http.Request.Body.CopyToAsync(Stream.Null);
        },
        ["synchronous read"] = (http, note) => Task.Run(() => note(Record.Exception(() => http.Request.Body.ReadByte())?.Message)),
    };

    [Theory]
    [InlineData("GET")]
    [InlineData("HEAD")]
    [InlineData("POST")]
    public async Task Handlers_OfAllKinds_BehaveAsOnKestrel(string method)
    {
        await using var fixture = await TunnelFixture.StartAsync();
        using var direct = new HttpClient(new SocketsHttpHandler { UseCookies = false }) { BaseAddress = fixture.Sender.BaseAddress };
        await fixture.OpenAsync();
        var before = fixture.PlainRequests;

        foreach (var name in Handlers.Keys.Where(name => method != "HEAD" || name is "mirror" or "exact" or "throws" or "large body"))
            (await ObserveAsync(fixture, fixture.Sender, method, name)).ShouldBe(await ObserveAsync(fixture, direct, method, name), name);

        fixture.PlainRequests.ShouldBe(before);
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("HEAD")]
    [InlineData("POST")]
    public async Task Handlers_BehindAForwarder_BehaveAsBehindYarp(string method)
    {
        await using var fixture = await TunnelFixture.StartAsync();
        var (frames, yarp) = (await fixture.StartForwarderAsync(true), await fixture.StartForwarderAsync(false));

        // How much of a broken response arrives is a matter of timing.
        foreach (var name in Handlers.Keys.Except(["throws late", "too short", "aborts"])
            .Where(name => method != "HEAD" || name is "mirror" or "exact" or "throws" or "large body"))
        {
            var tunneled = await ObserveAsync(fixture, frames, method, name, http => http.Features.ShouldBeAssignableTo<TunneledRequest>());
            tunneled.ShouldBe(await ObserveAsync(fixture, yarp, method, name), name);
        }
    }

    private static Task WriteAsync(HttpContext http, int length, string text)
    {
        http.Response.ContentLength = length;
        return http.Response.Body.WriteAsync(System.Text.Encoding.ASCII.GetBytes(text)).AsTask();
    }

    private static async Task<string> ObserveAsync(
        TunnelFixture fixture, HttpClient client, string method, string name, Action<HttpContext>? check = null)
    {
        var (notes, completed) = (new ConcurrentQueue<object?>(), new TaskCompletionSource());
        fixture.Handler = http =>
        {
            http.Response.OnCompleted(() => Task.Run(completed.SetResult));
            check?.Invoke(http);
            return Handlers[name](http, notes.Enqueue);
        };
        using var request = new HttpRequestMessage(new(method), "/t/a;b+c?x=%20&y=/../")
        {
            Content = method == "POST" ? new StringContent("the body") : null,
            Headers =
            {
                { "Cookie", ["a=1", "b=2"] }, { "X-Many", ["1", "2"] }, { "Proxy-Authorization", "Basic a" },
                { "x-forwarded-for", "192.0.2.1" }, { "divvy-shard", "s9" }, { "Upgrade-Insecure-Requests", "1" },
            },
        };
        string result;
        try
        {
            using var response = await client.SendAsync(request).Within("a response");
            var headers = from header in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
                          where header.Key is not ("Date" or "Server" or "Connection" or "Transfer-Encoding" or "Content-Length")
                          select $"{header.Key}: {header.Value}";
            var body = Convert.ToHexString(SHA256.HashData(await response.Content.ReadAsByteArrayAsync()));
            result = $"{(int)response.StatusCode} {(name == "reason" ? response.ReasonPhrase : "")} {body} {string.Join('|', headers.Order())}";
        }
        catch (HttpRequestException)
        {
            result = "broken";
        }
        await completed.Task.Within("the end of the request");
        return $"{result}\n{string.Join('\n', notes)}";
    }
}
