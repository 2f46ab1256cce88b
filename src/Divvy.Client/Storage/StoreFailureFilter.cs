using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Storage;

/// <summary>Answers a failure of the store that the application did not catch with a status that says which.</summary>
internal sealed class StoreFailureFilter : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
        next(application.Use(AnswerAsync));

    private static async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (!context.Response.HasStarted)
        {
            var status = failure.Failure switch
            {
                ShardStoreFailure.TooLarge => StatusCodes.Status413PayloadTooLarge,
                ShardStoreFailure.Full => StatusCodes.Status507InsufficientStorage,
                ShardStoreFailure.Overloaded => StatusCodes.Status429TooManyRequests,
                ShardStoreFailure.OutcomeUnknown => StatusCodes.Status504GatewayTimeout,
                // Not 503, which invites another try: the endpoint has run, and may have written before.
                _ => StatusCodes.Status500InternalServerError,
            };
            context.Response.Clear();
            await Results.Problem(failure.Message, statusCode: status, title: failure.Failure.ToString())
                .ExecuteAsync(context).ConfigureAwait(false);
        }
    }
}
