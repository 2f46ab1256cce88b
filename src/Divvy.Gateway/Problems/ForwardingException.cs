using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway.Problems;

/// <summary>The gateway gives up a request that a retry would not help. The message names the limit.</summary>
internal sealed class ForwardingException(int status, string title, string detail) : Exception(detail)
{
    public int Status => status;

    public string Title => title;

    public static ForwardingException Busy(string instance, int limit) => new(
        StatusCodes.Status503ServiceUnavailable, "The owner is busy",
        $"{limit} requests are waiting for a response from instance {instance}."
            + " The gateway's limit is MaxRequestsPerInstance (--max-requests).");

    public static ForwardingException Hangs(string address) => new(
        StatusCodes.Status503ServiceUnavailable, "The owner is busy",
        $"The owner, {address}, accepts requests but does not respond."
            + " Several in a row have exceeded the gateway's ResponseTimeout (--response-timeout).");

    public static ForwardingException Silent(string? key, string address, TimeSpan limit) => new(
        StatusCodes.Status504GatewayTimeout, "No response in time",
        $"The owner of key '{key}', {address}, did not respond within {limit.TotalSeconds:0.###} s."
            + " The gateway's limit is ResponseTimeout (--response-timeout).");

    public static ForwardingException LargeHeaders(string address, int limit) => new(
        StatusCodes.Status502BadGateway, "The response headers are too large",
        $"The owner, {address}, responded with more than {limit} bytes of headers."
            + " The gateway's limit is MaxHeaderBytes (--max-header-bytes).");

    public static ForwardingException NoHttp2(string address) => new(
        StatusCodes.Status502BadGateway, "The owner does not support HTTP/2",
        $"gRPC needs HTTP/2, but the owner's address, {address}, supports only HTTP/1.1."
            + " Have the instances listen with ListenDual or with TLS, or register their HTTP/2 port.");
}
