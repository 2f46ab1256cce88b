using Divvy.Client.Http;
using Divvy.Client.Requests;
using Divvy.Gateway.Headers;
using Divvy.Rpc;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace Divvy.Gateway.Problems;

/// <summary>What callers get when no owner answered: problem documents.</summary>
internal static class GatewayProblems
{
    private const string ContentType = "application/problem+json";

    public static Task InvalidAsync(HttpContext context, string detail) =>
        WriteAsync(context, StatusCodes.Status400BadRequest, "Bad request", detail);

    /// <summary>A hot key has had what its limit allows.</summary>
    public static Task LimitedAsync(HttpContext context, string key, double limit) => WriteAsync(
        context, StatusCodes.Status429TooManyRequests, "Too many requests for this key",
        $"Key '{key}' is limited to {limit:0.###} requests per second. The gateway's limit is KeyLimit (--key-limit).");

    /// <summary>A gRPC call has reached a former owner, and its body cannot be sent again. Its client would not retry
    /// after a 421.</summary>
    public static Task MovedAsync(HttpContext context, string key) => WriteAsync(
        context, StatusCodes.Status503ServiceUnavailable, "The shard has moved",
        $"The shard of key '{key}' has moved, and the call did not run. Retry it.");

    /// <summary>The caller's body has exceeded a limit of the gateway's own server, or is malformed.</summary>
    public static Task BodyRejectedAsync(HttpContext context) => context.Response.StatusCode switch
    {
        StatusCodes.Status413PayloadTooLarge => WriteAsync(
            context, StatusCodes.Status413PayloadTooLarge, "The request body is too large",
            "The body exceeds the MaxRequestBodySize that the gateway's application has set."),
        StatusCodes.Status408RequestTimeout => WriteAsync(
            context, StatusCodes.Status408RequestTimeout, "The request body is too slow",
            "The body arrives more slowly than the gateway's MinRequestBodyDataRate (--min-body-rate)."),
        _ => Task.CompletedTask,
    };

    /// <summary>An attempt to reach the owner came to nothing.</summary>
    public static Task UnansweredAsync(HttpContext context, Exception? failure) => failure switch
    {
        ForwardingException known => WriteAsync(context, known.Status, known.Title, known.Message),
        ShardDeadlineException late => WriteAsync(
            context, StatusCodes.Status504GatewayTimeout, "No response in time",
            $"{Sentence(late.Message)} The gateway's limit is Deadline (--deadline)."),
        // YARP combines the failure of the request with that of its body.
        AggregateException { InnerExceptions: [.., ForwardingException known] } => UnansweredAsync(context, known),
        _ => WriteAsync(
            context, StatusCodes.Status502BadGateway, "Connection to the owner failed",
            Sentence(failure?.SafeMessage() ?? "the owner's response was interrupted")),
    };

    private static Task WriteAsync(HttpContext context, int status, string title, string detail)
    {
        context.Response.StatusCode = status;
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
            context.Response.Headers.RetryAfter = "1";
        if (!CallerProtocol.IsGrpc(context.Request))
        {
            return context.Response.WriteAsJsonAsync(
                new ProblemDetails { Status = status, Title = title, Detail = detail }, options: null, ContentType,
                context.RequestAborted);
        }
        // A gRPC client would not show a problem document.
        var isInvalid = status == StatusCodes.Status400BadRequest;
        context.Response.ContentType = GrpcCall.ContentType;
        GrpcCall.SetStatus(context, isInvalid ? RpcStatusCode.InvalidArgument : RpcStatusCode.Unavailable, detail);
        return Task.CompletedTask;
    }

    private static string Sentence(string text) =>
        text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..].TrimEnd('.') + ".";
}
