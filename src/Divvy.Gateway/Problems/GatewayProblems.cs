using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace Divvy.Gateway.Problems;

/// <summary>What callers get when no owner answered: problem documents.</summary>
internal static class GatewayProblems
{
    private const string ContentType = "application/problem+json";

    public static Task InvalidAsync(HttpContext context, string detail) =>
        WriteAsync(context, StatusCodes.Status400BadRequest, "Bad request", detail);

    /// <summary>Too much is under way to the owner.</summary>
    public static Task BusyAsync(HttpContext context, string detail)
    {
        context.Response.Headers.RetryAfter = "1";
        return WriteAsync(context, StatusCodes.Status503ServiceUnavailable, "The owner is busy", detail);
    }

    /// <summary>A hot key has had what its limit allows.</summary>
    public static Task LimitedAsync(HttpContext context, string key, double limit)
    {
        context.Response.Headers.RetryAfter = "1";
        return WriteAsync(
            context, StatusCodes.Status429TooManyRequests, "Too many requests for this key",
            $"Key '{key}' is limited to {limit:0.###} requests per second.");
    }

    public static Task LateAsync(HttpContext context, string detail) =>
        WriteAsync(context, StatusCodes.Status504GatewayTimeout, "No response in time", detail);

    /// <summary>An attempt to reach the owner came to nothing.</summary>
    public static Task UnansweredAsync(HttpContext context, Exception? failure) => failure switch
    {
        InstanceHangsException hangs => BusyAsync(context, Sentence(hangs.Message)),
        ShardDeadlineException late => LateAsync(context, Sentence(late.Message)),
        _ => WriteAsync(
            context, StatusCodes.Status502BadGateway, "Connection to the owner failed",
            Sentence(failure?.SafeMessage() ?? "the owner's response was interrupted")),
    };

    private static Task WriteAsync(HttpContext context, int status, string title, string detail)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsJsonAsync(
            new ProblemDetails { Status = status, Title = title, Detail = detail }, options: null, ContentType,
            context.RequestAborted);
    }

    private static string Sentence(string text) =>
        text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..].TrimEnd('.') + ".";
}
