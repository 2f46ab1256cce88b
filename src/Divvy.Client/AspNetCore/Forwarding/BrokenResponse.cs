using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.ResponseCaching;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Keeps a forwarded response whose body has broken off out of the application's caches. Their middleware
/// sees no exception, and would serve the part as a whole response.</summary>
internal sealed class BrokenResponse
{
    private static readonly BrokenResponse mark = new();

    public static void Abort(HttpContext context)
    {
        Note(context);
        context.Abort();
    }

    public static void Note(HttpContext context)
    {
        context.Features.Get<IOutputCacheFeature>()?.Context.AllowCacheStorage = false;
        if (context.Features.Get<IResponseCachingFeature>() is not null && HttpMethods.IsGet(context.Request.Method))
            context.Features.Set(mark);
    }

    /// <summary>Only an exception stops <c>UseResponseCaching</c>. The server does not log this one, because the
    /// request is aborted.</summary>
    public static void ThrowIfCached(HttpContext context)
    {
        if (context.Features.Get<BrokenResponse>() is not null && context.Response.HasStarted)
            throw new OperationCanceledException("The owner's response has broken off.");
    }
}
