using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>The HTTP request with an idempotency key that the current code runs for (E12 in docs/design/entities.md).
/// Thread-safe.</summary>
/// <param name="name">Identifies it. The caller can change until the endpoint's filters have run.</param>
internal sealed class KeyedRequest(Func<RequestName> name)
{
    private static readonly AsyncLocal<KeyedRequest?> ambient = new();
    private static readonly AsyncLocal<RequestAttempt?> handler = new();

    private static readonly AsyncLocal<bool> isInFilters = new();

    private Dictionary<string, int>? filterCalls;
    private volatile bool isRunningResult;
    private volatile bool isResultOfFilter;
    private volatile bool hasEnded;

    /// <summary>The attempt whose handler has started the current code; null also if its request has ended.</summary>
    public static RequestAttempt? Handler =>
        ambient.Value is { hasEnded: false } request ? handler.Value ?? request.ResultAttempt : null;

    /// <summary>Whether the current code belongs to a handler whose calls are recorded or counted.</summary>
    public static bool IsInHandler => Handler is not null || SingleCall.Current is not null;

    /// <summary>The attempt that stores the response of the current code, in either form of its endpoint.</summary>
    public static RequestAttempt? Responder => SingleCall.Current?.Attempt ?? Handler;

    /// <summary>The run of its handler if its key is at an entity; null: it has a record, or has not got that far.
    /// </summary>
    public SingleCall? Single { get; set; }

    /// <summary>The attempt of its handler; null: that has not run, or its key is at an entity.</summary>
    public RequestAttempt? Attempt { get; set; }

    /// <summary>What its handler has returned.</summary>
    public object? Result { get; set; }

    /// <summary>Whether the current code executes what the handler has returned. That is a part of the handler: an
    /// iterator has all its code there, and so has an endpoint of FastEndpoints.</summary>
    private bool IsInResult => isRunningResult && !isInFilters.Value;

    private RequestAttempt? ResultAttempt => IsInResult ? Attempt : null;

    /// <summary>Runs all filters of an endpoint with its handler. Only the execution of the result may follow.
    /// </summary>
    public static ValueTask<object?> RunFiltersAsync(
        EndpointFilterDelegate filters, EndpointFilterInvocationContext invocation) =>
        ambient.Value is { hasEnded: false } request ? request.RunAsync(filters, invocation) : filters(invocation);

    /// <summary>The attempt that gives identifiers to the current code; null: there is none.</summary>
    /// <param name="member">What asks for one.</param>
    /// <exception cref="InvalidOperationException">A repeat would get another. That includes the body of an iterator
    /// that the handler has returned.</exception>
    public static RequestAttempt? FindSourceOf(string member)
    {
        if (SingleCall.Current is { HasEnded: false } running)
            throw running.RejectIdentifier(member);
        if (ambient.Value is not { hasEnded: false } request)
            return null;
        if (request.Single is { } ended)
            throw ended.RejectIdentifier(member);
        return handler.Value ?? (isInFilters.Value ? null : request.Attempt);
    }

    /// <summary>From here on, this flow of control runs the handler, and not the endpoint's filters.</summary>
    public static void EnterHandler(RequestAttempt attempt) => handler.Value = attempt;

    /// <summary>Makes a call for the current request, if there is one.</summary>
    public static ValueTask<EntityReply> CallAsync(OutgoingCall call, CancellationToken cancellation)
    {
        if (SingleCall.Current is { } single)
            return single.SendAsync(call, cancellation);
        if (handler.Value is { } attempt)
            return attempt.CallForHandlerAsync(call, cancellation);
        if (ambient.Value is not { hasEnded: false } request)
            return call.SendAloneAsync(cancellation);
        if (request is { IsInResult: true, Single: { } ended })
            return ended.SendAsync(call, cancellation);
        // Filters run for every repeat, and must read current data. The callee recognizes their other calls. Version
        // 0.4.0 treats the calls of a result in the same way.
        var result = request.ResultAttempt;
        if (call.IsReadOnly)
            call = call with { StaysRead = true };
        else if (result is null || request.isResultOfFilter || call.Transport.OlderInstances.MayNeedRecords)
            call.Call.Once ??= request.KeyOfFilterCall(call);
        return result?.CallForHandlerAsync(call, cancellation) ?? call.SendAloneAsync(cancellation);
    }

    /// <summary>From here on, this flow of control runs for the request.</summary>
    public void Enter()
    {
        ambient.Value = this;
        handler.Value = null;
        if (isInFilters.Value)
            isInFilters.Value = false;
        SingleCall.Leave();
    }

    public void End() => hasEnded = true;

    private async ValueTask<object?> RunAsync(
        EndpointFilterDelegate filters, EndpointFilterInvocationContext invocation)
    {
        isInFilters.Value = true;
        var result = await filters(invocation).ConfigureAwait(false);
        // A filter's result can contain the handler's, but it also runs for a repeat, whose handler does not.
        isResultOfFilter = !ReferenceEquals(result, Result);
        isRunningResult = result is not null && (Attempt is not null || Single is not null);
        return result;
    }

    private Once KeyOfFilterCall(OutgoingCall call) =>
        new() { Name = NameFilterCall(call), IsOfFilter = call.Transport.MayUseKeyReceiptFields };

    private string NameFilterCall(OutgoingCall call)
    {
        var counts = LazyInitializer.EnsureInitialized(ref filterCalls);
        lock (counts)
        {
            var number = counts.GetValueOrDefault(call.Target);
            counts[call.Target] = number + 1;
            return ValueNames.Digest($"filter/{number}/{name().Record}");
        }
    }
}
