using System.Text;

namespace Divvy.Gateway.Tests.Transparency;

/// <summary>A request as bytes on the wire, so that no client corrects what is odd about it.</summary>
internal sealed record GeneratedRequest(string Method, string Target, List<string> Headers, byte[]? Body, bool IsChunked)
{
    /// <summary>The keys that most requests are for, which become hot.</summary>
    public static readonly string[] HotKeys = ["ann", "bob"];

    private static readonly string[] Methods = ["POST", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS", "PURGE"];

    private static readonly string[] OddKeys =
    [
        @"CORP\ann", "CORP%5Cann", "a%2Fb", "a%2fb", "a%252Fb", "%61nn", "%7Eann", "~ann", "a%20b", "%20a", "%C3%BC", "%FF", "100%", "%zz",
        "a+b", "a;v=1", "a:b@c", "a,b", "a|b", "a%00b", "{a}", "a\"b", "a..", "...", "Ann",
    ];

    private static readonly string[] Segments =
    [
        "items", "", ".", "..", "%2e%2e", "%2E", @"..\..", @"..\..\..\admin", "..%2F..", "..%5C", "a%3Fb", "a%23b", "a#b", "%41", "^`<>",
        "_divvy", "calls", "%E2%82%AC",
    ];

    private static readonly string[] Queries = ["?", "?a=1", "?a=1&a=2", "?q=a+b%20c", "?q=%zz|{}", @"?p=\..\", "?%41=%7e", "??", "?a=/../b"];

    private static readonly string[] OptionalHeaders =
    [
        "Accept: text/html, */*;q=0.8", "Accept: application/json", "Accept-Language: de,en;q=0.5", "Accept-Encoding: gzip,br",
        "Cookie: user=ann; theme=dark", "Cookie: user=bob", "X-Api-Key: alice", "X-Api-Key: mallory", "Authorization: Bearer one",
        "Authorization: Basic  YQ==", "X-Role: admin", "X-Empty:", "X-Text: grüße, \"quoted\"\ttab", "Referer: http://a.example/%7e b",
        "If-None-Match: \"v1\"", "If-Modified-Since: yesterday", "Range: bytes=0-", "Cache-Control: no-cache", "Pragma: no-cache",
        "Upgrade-Insecure-Requests: 1", "Origin: null", "Content-Language: de", "X-Forwarded-For: 10.1.2.3", "X-Forwarded-Proto: https",
        "X-Forwarded-Host: a.example, b.example", "Forwarded: for=10.1.2.3", "Divvy-Forwarded: 1", "Divvy-Revision: 99999999",
        "Divvy-Replica: 1", "Divvy-Copies: g 1000", "Divvy-Credential: c.host..AAAA", "X-Many: 1", "X-Many: 2",
    ];

    private static readonly string[] Replies =
    [
        "plain", "private", "no-store", "cookie", "missing", "error", "empty", "stream", "large", "redirect", "unauthorized", "not-modified",
    ];

    /// <summary>Half of all requests come from a few that are repeated, with and without logins, so that the gateway shares
    /// responses if it can.</summary>
    public static GeneratedRequest From(Random dice)
    {
        var isCommon = dice.Next(2) == 0;
        var key = isCommon || dice.Next(3) == 0 ? Pick(dice, HotKeys) : dice.Next(3) == 0 ? $"k{dice.Next(500)}" : Pick(dice, OddKeys);
        var isInHeader = dice.Next(3) == 0;
        List<string> headers = [$"Host: {Pick(dice, isCommon ? ["shop.example"] : ["shop.example", "SHOP.example:8443", "[::1]"])}"];
        headers.AddRange(isInHeader ? [$"X-Tenant: {key}"] : []);
        headers.AddRange(dice.GetItems(OptionalHeaders, dice.Next(isCommon ? 2 : 7)));
        headers.AddRange(dice.Next(isCommon ? 8 : 2) == 0 ? [$"X-Reply: {Pick(dice, Replies)}"] : []);
        var target = isInHeader ? "/tenant" : $"/keys/{key}";
        if (isCommon)
            return new("GET", target, headers, null, false);

        target += string.Concat(dice.GetItems(Segments, dice.Next(4)).Select(segment => $"/{segment}"))
            + (dice.Next(2) == 0 ? Pick(dice, Queries) : "");
        // NUL exists in a path only in absolute form.
        if (dice.Next(20) == 0 && !target.Contains("%00", StringComparison.Ordinal))
            (target, headers[0]) = ($"http://shop.example{target}", "Host: shop.example");
        var method = dice.Next(3) == 0 ? "GET" : Pick(dice, Methods);
        if (dice.Next(method is "GET" or "HEAD" ? 20 : 2) != 0)
            return new(method, target, headers, null, false);
        var body = new byte[dice.Next(dice.Next(20) == 0 ? 200_000 : 300)];
        dice.NextBytes(body);
        headers.Add($"Content-Type: {Pick(dice, ["text/plain;charset=UTF-8", "application/x-www-form-urlencoded", "no type"])}");
        return new(method, target, headers, body, IsChunked: dice.Next(2) == 0);
    }

    public byte[] ToBytes()
    {
        var framing = IsChunked ? "Transfer-Encoding: chunked\r\n"
            : Body is not null || Method is not ("GET" or "HEAD") ? $"Content-Length: {Body?.Length ?? 0}\r\n"
            : "";
        var head = Encoding.UTF8.GetBytes($"{this}\r\n{framing}\r\n");
        return IsChunked
            ? [.. head, .. Body!.Chunk(5_000).SelectMany(Chunk), .. "0\r\n\r\n"u8]
            : [.. head, .. Body ?? []];
    }

    public override string ToString() => $"{Method} {Target} HTTP/1.1\r\n{string.Join("\r\n", Headers)}";

    private static byte[] Chunk(byte[] bytes) => [.. Encoding.ASCII.GetBytes($"{bytes.Length:x}\r\n"), .. bytes, .. "\r\n"u8];

    private static string Pick(Random dice, string[] from) => from[dice.Next(from.Length)];
}
