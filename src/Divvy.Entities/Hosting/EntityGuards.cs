using Divvy.Client.Calls.Server;
using Divvy.Entities.Protocol;

namespace Divvy.Entities.Hosting;

/// <summary>The <c>[Authorize]</c> attributes of the entity classes and their methods. Immutable.</summary>
internal sealed class EntityGuards : IRequestGuards<EntityRequest>
{
    /// <summary>The guard of a class has an empty method name.</summary>
    private readonly Dictionary<(string Type, string Method), CallGuard> guards = [];

    public EntityGuards(IEnumerable<HostedType> types)
    {
        foreach (var hosted in types)
        {
            Add(hosted, method: null);
            foreach (var method in hosted.Type.Methods.Values)
                Add(hosted, method);
        }

        All = [.. guards.Values];
    }

    public IReadOnlyList<CallGuard> All { get; }

    /// <summary>The instances of the namespace deliver the messages that its entities have sent, so those are not
    /// checked. Events, lists and existence have the policy of the class.</summary>
    public IEnumerable<CallGuard> Of(EntityRequest request, bool isFromHost)
    {
        var methods = request switch
        {
            { Call: { } call } => [call.Invocation?.Method ?? ""],
            { Delivery: { } delivery } when !isFromHost =>
                delivery.Messages.Select(one => one.Invocation?.Method ?? ""),
            { HasEventsAfter: true } or { HasListFrom: true } or { Exists: true } => [""],
            _ => [],
        };
        return methods.Select(method => guards.GetValueOrDefault((request.Type, method))).OfType<CallGuard>();
    }

    private void Add(HostedType hosted, EntityMethod? method)
    {
        var guard = new CallGuard(method is null ? hosted.Type.Name : $"{hosted.Type.Name}.{method.Name}");
        guard.Authorize(hosted.Class, method?.Declaration);
        if (guard.Authorization.Count > 0)
            guards[(hosted.Type.Name, method?.Name ?? "")] = guard;
    }
}
