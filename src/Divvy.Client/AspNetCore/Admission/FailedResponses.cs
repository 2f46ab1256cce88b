using Divvy.Client.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Decides which HTTP requests count as errors in the history.</summary>
internal static class FailedResponses
{
    private const string GrpcStatus = "grpc-status";

    /// <summary>The endpoint has returned. If its caller has gone, the request counts as unanswered instead.</summary>
    public static void Check(HttpResponse response, ShardAdmission admission)
    {
        if ((response.StatusCode >= StatusCodes.Status500InternalServerError || IsGrpcError(response))
            && !response.HttpContext.RequestAborted.IsCancellationRequested)
            admission.NoteFailure();
    }

    /// <summary>The endpoint has thrown. An exception handler can still turn that into a client error.</summary>
    public static void CheckThrown(HttpContext context, ShardAdmission admission)
    {
        var response = context.Response;
        if (context.RequestAborted.IsCancellationRequested)
            return;
        if (response.HasStarted)
        {
            admission.NoteFailure();
            return;
        }
        // Callbacks run in reverse order, so this one runs before the admission is disposed.
        response.OnCompleted(() =>
        {
            if (response.StatusCode is < 300 or >= 500)
                admission.NoteFailure();
            return Task.CompletedTask;
        });
    }

    /// <summary>Unknown, Internal, Unavailable or DataLoss.</summary>
    private static bool IsGrpcError(HttpResponse response)
    {
        if (response.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) != true)
            return false;
        var status = (string?)response.Headers[GrpcStatus]
            ?? response.HttpContext.Features.Get<IHttpResponseTrailersFeature>()?.Trailers[GrpcStatus];
        return status is "2" or "13" or "14" or "15";
    }
}
