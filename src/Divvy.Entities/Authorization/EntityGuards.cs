using Divvy.Client.Calls.Server;
using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Decides which requests a caller may make: <see cref="CallerFields"/> lists those that need no role
/// <c>host</c>, and the <c>[Authorize]</c> attributes of the classes and methods restrict them further. Immutable.
/// </summary>
internal sealed class EntityGuards : IRequestGuards<EntityRequest>
{
    /// <summary>The guard of a class has an empty method name. A null value means that there is no policy.</summary>
    private readonly Dictionary<(string Type, string Method), CallGuard?> guards = [];

    private readonly AllowedFields callerFields;

    public EntityGuards(IEnumerable<HostedType> types, IEnumerable<string> sources)
    {
        callerFields = CallerFields.OfRequest([.. sources]);
        foreach (var hosted in types)
        {
            Add(hosted, method: null);
            foreach (var method in hosted.Type.Methods.Values)
                Add(hosted, method);
        }

        All = [.. guards.Values.OfType<CallGuard>()];
    }

    public IReadOnlyList<CallGuard> All { get; }

    public string? FindReservedForHosts(ReadOnlySpan<byte> payload) =>
        callerFields.Check(payload)?.Describe(EntityRequest.Descriptor);

    /// <summary>The instances of the namespace deliver the messages that its entities have sent, so those are not
    /// checked. Events, lists and existence have the policy of the class.</summary>
    public IEnumerable<CallGuard> Of(EntityRequest request, bool isFromHost)
    {
        var found = request switch
        {
            { Call: { } call } => [Find(request.Type, call.Invocation?.Method)],
            { Delivery: { } delivery } when !isFromHost => FindAll(request.Type, delivery),
            { HasEventsAfter: true } or { HasListFrom: true } or { Exists: true } => [Find(request.Type, "")],
            // The other operations that CallerFields allows run no method, and return nothing of an entity.
            _ => [],
        };
        return found.OfType<CallGuard>();
    }

    /// <summary>An older peer has no role by which its failure handlers could be rejected, so their policies apply.
    /// </summary>
    private IEnumerable<CallGuard?> FindAll(string type, Delivery delivery)
    {
        foreach (var message in delivery.Messages)
        {
            yield return Find(type, message.Invocation?.SentMethod);
            if (message.OnFailure is { } handler)
                yield return Find(delivery.Sender?.Type ?? "", handler.Method);
        }
    }

    /// <summary>An unknown method has the policy of its class, because a later version may run it.</summary>
    private CallGuard? Find(string type, string? method) =>
        guards.TryGetValue((type, method ?? ""), out var guard) ? guard : guards.GetValueOrDefault((type, ""));

    private void Add(HostedType hosted, EntityMethod? method)
    {
        var guard = new CallGuard(method is null ? hosted.Type.Name : $"{hosted.Type.Name}.{method.Name}");
        guard.Authorize(hosted.Class, method?.Declaration);
        guards[(hosted.Type.Name, method?.Name ?? "")] = guard.HasPolicy ? guard : null;
    }
}
