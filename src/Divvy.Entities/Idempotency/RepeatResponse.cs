using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>What a request gets instead of running its handler, because its key was used before or is missing.
/// </summary>
/// <param name="Outcome">Names it in the metric.</param>
/// <param name="WriteAsync">Writes the response.</param>
internal sealed record RepeatResponse(string Outcome, RequestDelegate WriteAsync)
{
    public const string ReplayedHeader = "Idempotent-Replayed";

    public const string GrpcType = "application/grpc";

    public static RepeatResponse KeyReused { get; } = Problem(
        "reused", StatusCodes.Status422UnprocessableEntity, "KeyReused",
        "The idempotency key was used for another request.");

    public static RepeatResponse OtherCall { get; } = Problem(
        "reused", StatusCodes.Status422UnprocessableEntity, "KeyReused",
        "The idempotency key was used for a call to this entity with another method, other arguments, another"
            + " context or other credentials. That call may have taken effect, and this one has not.");

    public static RepeatResponse InProgress { get; } = Problem(
        "in_progress", StatusCodes.Status409Conflict, "RequestInProgress",
        "A request with this idempotency key is still running; retry later.");

    public static RepeatResponse KeyMissing { get; } = Problem(
        "missing", StatusCodes.Status400BadRequest, "KeyMissing",
        "This request needs the header Idempotency-Key, with a value that is unique and the same in each retry.");

    public static RepeatResponse KeyOfBatch { get; } = Problem(
        "missing", StatusCodes.Status400BadRequest, "KeyMissing",
        "The operations of a batch cannot share its idempotency key. Give each its own.");

    public static RepeatResponse OtherUser { get; } = Problem(
        "unclear", StatusCodes.Status422UnprocessableEntity, "CallerUnclear",
        "An earlier request with this idempotency key had the same declared caller or identifier, but another"
            + " signed-in user or other claims. It may have taken effect, and this one has not.");

    public static RepeatResponse LoginExpired { get; } = Problem(
        "unclear", StatusCodes.Status401Unauthorized, "LoginExpired",
        "The login of this request has expired, so a repeat would not be recognized. Sign in, and send it again with"
            + " the same idempotency key.");

    public static RepeatResponse OtherAddress { get; } = Problem(
        "reused", StatusCodes.Status422UnprocessableEntity, "KeyReused",
        "An earlier request with this idempotency key had another domain or path base. It may have taken effect, and"
            + " this one has not.");

    public static RepeatResponse Stopping { get; } = Problem(
        "in_progress", StatusCodes.Status503ServiceUnavailable, "RequestInProgress",
        "A request with this idempotency key is still running, and this instance cannot wait for it; retry.");

    /// <summary>What keeps a request from being recognized as a repeat; null: this is another kind of response.
    /// </summary>
    public string? Difference { get; private init; }

    private static RepeatResponse Lost { get; } = Problem(
        "lost", StatusCodes.Status504GatewayTimeout, "ResponseLost",
        "The request has taken effect, and its response is lost.");

    public static RepeatResponse CallerUnclear(string difference)
    {
        var detail = $"An earlier request with this idempotency key differs only in {difference}, so it may or may not"
            + " be yours. It may have taken effect, and this one has not.";
        var problem = Problem("unclear", StatusCodes.Status422UnprocessableEntity, "CallerUnclear", detail);
        return problem with { Difference = difference };
    }

    /// <param name="stored">Null, or without a status: the response was not kept.</param>
    public static RepeatResponse Replay(StoredResponse? stored) =>
        stored is null or { Status: 0 } ? Lost : new("replayed", context => ReplayAsync(context.Response, stored));

    /// <summary>Responds with the status UNIMPLEMENTED. The outcome of a gRPC call is in trailers, which a record does
    /// not keep.</summary>
    public static Task RejectGrpcAsync(HttpContext context)
    {
        context.Response.ContentType = GrpcType;
        context.Response.Headers.GrpcStatus = "12";
        context.Response.Headers.GrpcMessage = "A gRPC method cannot have WithIdempotencyKey, so it was not run. Pass"
            + " the key to the entity's call with EntityRef.WithIdempotencyKey instead.";
        return Task.CompletedTask;
    }

    private static RepeatResponse Problem(string outcome, int status, string title, string detail) =>
        new(outcome, context =>
        {
            if (status is StatusCodes.Status409Conflict or StatusCodes.Status503ServiceUnavailable)
                context.Response.Headers.RetryAfter = "1";
            return Results.Problem(detail, statusCode: status, title: title).ExecuteAsync(context);
        });

    private static async Task ReplayAsync(HttpResponse response, StoredResponse stored)
    {
        response.StatusCode = stored.Status;
        response.ContentType = stored.FindAbbreviatedType();
        foreach (var (header, value) in stored.Headers)
            response.Headers[header] = value;
        response.Headers[ReplayedHeader] = "true";
        if (!stored.Body.IsEmpty)
            await response.Body.WriteAsync(stored.Body.Memory).ConfigureAwait(false);
    }
}
