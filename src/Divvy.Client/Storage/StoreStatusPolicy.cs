using Divvy.Client.Calls;
using Divvy.Client.Requests;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;

namespace Divvy.Client.Storage;

/// <summary>Keeps the status of a store failure when the application's error handling responds. That handling still
/// runs and writes the body, and a status other than 500 that it chooses stays.</summary>
internal sealed class StoreStatusPolicy
    : IExceptionHandler, IDeveloperPageExceptionFilter, IExceptionFilter, IOrderedFilter, IFailureObserver
{
    /// <summary>MVC runs the exception filter with the highest order first.</summary>
    public int Order => int.MaxValue;

    /// <summary>Null: the exception is the application's own.</summary>
    public static (int Status, string Title)? ResponseTo(Exception exception) =>
        exception.GetStoreFailure() is { } failure
            ? (StatusOf(failure), failure.ToString())
            : (exception as IHttpFailure)?.Response;

    public static int StatusOf(ShardStoreFailure failure) => failure switch
    {
        ShardStoreFailure.TooLarge => StatusCodes.Status413PayloadTooLarge,
        ShardStoreFailure.Full => StatusCodes.Status507InsufficientStorage,
        ShardStoreFailure.Overloaded => StatusCodes.Status429TooManyRequests,
        ShardStoreFailure.OutcomeUnknown => StatusCodes.Status504GatewayTimeout,
        ShardStoreFailure.Unavailable => StatusCodes.Status503ServiceUnavailable,
        // Not 503, which invites a retry: the endpoint has run, and may have written before.
        _ => StatusCodes.Status500InternalServerError,
    };

    public ValueTask<bool> TryHandleAsync(
        HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        Observe(httpContext, exception);
        return new(false);
    }

    public Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next)
    {
        Observe(errorContext.HttpContext, errorContext.Exception);
        return next(errorContext);
    }

    public void OnException(ExceptionContext context) => Observe(context.HttpContext, context.Exception);

    public void Observe(HttpContext context, Exception failure)
    {
        var response = context.Response;
        if (ResponseTo(failure) is not var (status, _) || response.HasStarted)
            return;
        // Now, for a body that quotes the status, and again in case a handler sets 500 itself.
        _ = RestoreAsync();
        response.OnStarting(RestoreAsync);

        Task RestoreAsync()
        {
            if (response.StatusCode == StatusCodes.Status500InternalServerError)
                response.StatusCode = status;
            return Task.CompletedTask;
        }
    }
}
