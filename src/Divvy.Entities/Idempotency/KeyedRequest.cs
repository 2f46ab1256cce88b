using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The HTTP request with an idempotency key that the current code runs for (E12 in docs/design/entities.md).
/// Thread-safe.</summary>
/// <param name="name">Identifies it. The caller can change until the endpoint's filters have run.</param>
internal sealed class KeyedRequest(Func<RequestName> name)
{
    private static readonly AsyncLocal<KeyedRequest?> ambient = new();
    private static readonly AsyncLocal<RequestAttempt?> handler = new();

    private Dictionary<string, int>? filterCalls;
    private volatile bool hasEnded;

    /// <summary>The attempt whose handler has started the current code; null also if its request has ended.</summary>
    public static RequestAttempt? Handler => ambient.Value is { hasEnded: false } ? handler.Value : null;

    /// <summary>Whether the current code belongs to a handler whose calls are recorded or counted.</summary>
    public static bool IsInHandler => Handler is not null || SingleCall.Current is not null;

    /// <summary>The attempt that stores the response of the current code, in either form of its endpoint.</summary>
    public static RequestAttempt? Responder => SingleCall.Current?.Attempt ?? Handler;

    /// <summary>The run of its handler if its key is at an entity; null: it has a record, or has not got that far.
    /// </summary>
    public SingleCall? Single { get; set; }

    /// <summary>The attempt that gives identifiers to the current code; null: there is none.</summary>
    /// <param name="member">What asks for one.</param>
    /// <exception cref="InvalidOperationException">A repeat would get another. That includes the body of an iterator
    /// that the handler has returned.</exception>
    public static RequestAttempt? FindSourceOf(string member)
    {
        if (SingleCall.Current is { HasEnded: false } running)
            throw running.RejectIdentifier(member);
        return ambient.Value is { hasEnded: false, Single: { } ended } ? throw ended.RejectIdentifier(member) : Handler;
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
        // Filters run for every repeat, and must read current data. The callee recognizes their other calls.
        if (!call.IsReadOnly && ambient.Value is { hasEnded: false } request)
            call.Call.Once ??= new() { Name = request.NameFilterCall(call) };
        return call.SendAloneAsync(cancellation);
    }

    /// <summary>From here on, this flow of control runs for the request.</summary>
    public void Enter()
    {
        ambient.Value = this;
        handler.Value = null;
        SingleCall.Leave();
    }

    public void End() => hasEnded = true;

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
