using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>The HTTP request with an idempotency key that the current code runs for (E12 in docs/design/entities.md).
/// Thread-safe.</summary>
/// <param name="name">Identifies it. The caller can change until the endpoint's filters have run.</param>
internal sealed class KeyedRequest(Func<RequestName> name)
{
    private static readonly AsyncLocal<KeyedRequest?> ambient = new();

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> filterCalls = [];
    private volatile bool hasEnded;
    private int createdIds;

    /// <summary>Null outside of such a request, and in work that has outlived it.</summary>
    public static KeyedRequest? Current => ambient.Value is { hasEnded: false } request ? request : null;

    /// <summary>Null: the endpoint's filters are running, and not its handler.</summary>
    public RequestAttempt? Handler { get; set; }

    /// <summary>Null while the filters run.</summary>
    public Guid? Id
    {
        get
        {
            Handler?.IsIdUsed = true;
            return Handler?.Id;
        }
    }

    /// <summary>From here on, this flow of control runs for the request.</summary>
    public void Enter() => ambient.Value = this;

    public void End() => hasEnded = true;

    public Guid? NewId() => Id is { } id ? DerivedIds.Of(id, Interlocked.Increment(ref createdIds)) : null;

    public ValueTask<EntityReply> CallAsync(OutgoingCall call, CancellationToken cancellation)
    {
        if (Handler is { } attempt)
            return attempt.CallAsync(call, cancellation);
        // Filters run for every repeat, and must read current data. The callee recognizes their other calls.
        if (!call.IsReadOnly)
            call.Call.Once ??= new() { Name = NameFilterCall(call) };
        return call.Transport.CallAsync(call, cancellation);
    }

    private string NameFilterCall(OutgoingCall call)
    {
        lock (gate)
        {
            var number = filterCalls.GetValueOrDefault(call.Target);
            filterCalls[call.Target] = number + 1;
            return ValueNames.Digest($"filter/{number}/{name().Record}");
        }
    }
}
