using Divvy.Client.Requests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Storage;

/// <summary>Responds to a failure of the store that the application did not catch with a status that says which.
/// </summary>
internal sealed class StoreFailureFilter : IStartupFilter
{
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => !service.IsKeyedService && service.ImplementationInstance is StoreStatusPolicy))
            return;
        var policy = new StoreStatusPolicy();
        services.AddSingleton<IStartupFilter, StoreFailureFilter>();
        services.AddSingleton<IFailureObserver>(policy);
        // First, because a handler of the application may end the chain.
        services.Insert(0, ServiceDescriptor.Singleton<IExceptionHandler>(policy));
        services.Insert(0, ServiceDescriptor.Singleton<IDeveloperPageExceptionFilter>(policy));
        services.Configure<MvcOptions>(mvc => mvc.Filters.Add(policy));
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
        next(application.Use(AnswerAsync));

    private static async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception exception)
            when (StoreStatusPolicy.ResponseTo(exception) is var (status, title) && !context.Response.HasStarted)
        {
            context.Response.Clear();
            await Results.Problem(exception.SafeMessage(), statusCode: status, title: title)
                .ExecuteAsync(context).ConfigureAwait(false);
        }
    }
}
