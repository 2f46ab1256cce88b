using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Divvy.Entities.Http;

/// <summary>Lets calls to entities find the <c>Idempotency-Key</c> of their request.</summary>
internal sealed class IdempotencyFilter : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
        next(application.Use(IdempotentRequest.TrackAsync));
}
