using Divvy.Client.Requests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities;

/// <summary>Lets an endpoint take effect once for an idempotency key (E12 and E37 in docs/design/entities.md).
/// Thread-safe once the endpoint is built.</summary>
/// <remarks>It has two parts. The outer one wraps the endpoint, to read the request and hold back the response. The
/// inner one is the last filter, and decides whether the handler runs. So a repeat passes all other filters.</remarks>
internal sealed class IdempotentEndpoint
{
    public const string Header = "Idempotency-Key";

    private RequestDelegate? endpoint;

    /// <summary>A singleton. Asking the request's services each time would create a scope.</summary>
    private RecordHomes? homes;

    /// <summary>Who the caller of a request is; null: that is not declared.</summary>
    public Func<HttpContext, string?>? Scope { get; set; }

    /// <summary>The entity that keeps the keys; null: the handler can make any calls, and requests have records.
    /// </summary>
    public EntityRoute? Route { get; set; }

    /// <summary>Whether a request without a key is rejected.</summary>
    public bool IsRequired { get; set; }

    /// <summary>False: this kind of endpoint runs no endpoint filters.</summary>
    public bool HasFilter { get; private set; }

    public static IdempotentEndpoint AddTo(EndpointBuilder builder)
    {
        // Both a group and its endpoint may ask for it.
        if (builder.Metadata.OfType<IdempotentEndpoint>().FirstOrDefault() is { } known)
            return known;
        var added = new IdempotentEndpoint();
        builder.Metadata.Add(added);
        LastFilterList.AddLast(builder, added.CreateFilter);
        builder.FilterFactories.Insert(0, (_, filters) => CreateFirstFilter(builder, filters));
        return added;
    }

    /// <summary>Call it when all conventions have been applied.</summary>
    public void Wrap(EndpointBuilder builder)
    {
        if (endpoint is not null)
            return;
        if (HasFilter && builder.FilterFactories[^1].Target != this)
        {
            throw new InvalidOperationException(
                $"A repeated request would bypass a filter of '{builder.DisplayName}'. Call WithIdempotencyKey on the"
                    + " endpoint itself, after its filters are added.");
        }

        Route = builder.Metadata.OfType<IEntityRouteMetadata>().LastOrDefault()?.Route ?? Route;
        Route?.Check(builder);
        builder.RequestDelegate = Wrap(builder.RequestDelegate!);
    }

    public RequestDelegate Wrap(RequestDelegate inner)
    {
        endpoint = inner;
        return InvokeAsync;
    }

    /// <summary>A WebSocket makes many calls that are not repeats of those of another.</summary>
    public static bool AppliesTo(string? method) => method is not ("GET" or "HEAD" or "QUERY" or "CONNECT");

    /// <summary>Runs the endpoint so that an exchange gets its handler.</summary>
    public Task InvokeAsync(IKeyedExchange exchange, RequestDelegate inner, HttpContext context) =>
        HasFilter ? inner(context) : exchange.RunHandlerAsync(() => RunWholeAsync(inner, context)).AsTask();

    /// <summary>The result of a controller's action is followed by further filters, which look the same.</summary>
    private static EndpointFilterDelegate CreateFirstFilter(EndpointBuilder builder, EndpointFilterDelegate filters) =>
        builder.Metadata.OfType<ActionDescriptor>().Any()
            ? filters
            : invocation => KeyedRequest.RunFiltersAsync(filters, invocation);

    private static async ValueTask<object?> RunWholeAsync(RequestDelegate inner, HttpContext context)
    {
        await inner(context).ConfigureAwait(false);
        return null;
    }

    private Task InvokeAsync(HttpContext context)
    {
        var method = context.Request.Method;
        if (!AppliesTo(method))
            return endpoint!(context);
        if (context.Request.Headers[Header] is [{ Length: > 0 }, ..])
            return ExpiredLogin.IsPossible(context) ? InvokeUnlessExpiredAsync(context) : InvokeWithKeyAsync(context);
        if (IsRequired && !HttpMethods.IsOptions(method))
            return RepeatResponse.KeyMissing.WriteAsync(context);
        return Route is null || HasFilter
            ? endpoint!(context)
            : new SingleCall(context, Route, keyed: null).RunAsync(() => RunWholeAsync(endpoint!, context)).AsTask();
    }

    private async Task InvokeUnlessExpiredAsync(HttpContext context)
    {
        var hasExpired = await ExpiredLogin.IsOfAsync(context).ConfigureAwait(false);
        var responding = hasExpired ? RepeatResponse.LoginExpired.WriteAsync(context) : InvokeWithKeyAsync(context);
        await responding.ConfigureAwait(false);
    }

    private Task InvokeWithKeyAsync(HttpContext context)
    {
        if (context.Request.ContentType?.StartsWith(RepeatResponse.GrpcType, StringComparison.Ordinal) == true)
            return RepeatResponse.RejectGrpcAsync(context);
        if (RequestArrival.IsInherited(context, Header))
            return RepeatResponse.KeyOfBatch.WriteAsync(context);
        var reading = RequestFingerprint.ReadBodyAsync(context);
        return reading.IsCompletedSuccessfully ? RunAsync(context, reading.Result) : RunLaterAsync(context, reading);
    }

    private async Task RunLaterAsync(HttpContext context, ValueTask<ReadOnlyMemory<byte>> reading) =>
        await RunAsync(context, await reading.ConfigureAwait(false)).ConfigureAwait(false);

    private Task RunAsync(HttpContext context, ReadOnlyMemory<byte> body)
    {
        homes ??= context.RequestServices.GetRequiredService<RecordHomes>();
        if (Route is null && body.IsEmpty && context.Request.ContentLength > 0)
            RequestTelemetry.LogBodyWasRead(homes.Log, context.GetEndpoint()?.DisplayName);
        return Route is null
            ? RunWithRecordAsync(new(context, this, homes, RequestFingerprint.Of(context.Request, body)))
            : new KeyedSingleCall(context, this, homes, body).RunAsync(endpoint!);
    }

    private async Task RunWithRecordAsync(IdempotentExchange exchange)
    {
        using (exchange)
            await exchange.RunAsync(endpoint!).ConfigureAwait(false);
    }

    private EndpointFilterDelegate CreateFilter(EndpointFilterFactoryContext factory, EndpointFilterDelegate handler)
    {
        HasFilter = true;
        return invocation =>
        {
            var context = invocation.HttpContext;
            if (context.Features.Get<IKeyedExchange>() is { } exchange)
                return exchange.RunHandlerAsync(() => handler(invocation));
            return Route is not null && AppliesTo(context.Request.Method)
                ? new SingleCall(context, Route, keyed: null).RunAsync(() => handler(invocation))
                : handler(invocation);
        };
    }
}
