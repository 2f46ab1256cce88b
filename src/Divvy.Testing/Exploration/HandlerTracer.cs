using System.Reflection;
using Divvy.Entities;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;

namespace Divvy.Testing;

/// <summary>Adds the responses to keyed requests and webhooks to the timeline, with the place of their handlers.
/// </summary>
internal sealed class HandlerTracer(RunLog log, TestInstance instance) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(TraceAsync));

    private Task TraceAsync(HttpContext context, RequestDelegate next)
    {
        var headers = context.Request.Headers;
        if (headers.ContainsKey(KeyedRequestHandler.KeyHeader) || headers.ContainsKey(WebhookHandler.MarkHeader))
            context.Response.OnStarting(() => NoteResponseAsync(context));
        return next(context);
    }

    private Task NoteResponseAsync(HttpContext context)
    {
        var metadata = context.GetEndpoint()?.Metadata;
        var handler = metadata?.GetMetadata<ControllerActionDescriptor>()?.MethodInfo
            ?? metadata?.GetMetadata<MethodInfo>();
        var isReplayed = context.Response.Headers.ContainsKey(RepeatResponse.ReplayedHeader);
        var response = $"{(isReplayed ? "replays" : "responds with")} {context.Response.StatusCode}";
        if (!instance.IsDown)
            log.Add($"{context.Request.Method} {context.Request.Path} {response}", handler);
        return Task.CompletedTask;
    }
}
