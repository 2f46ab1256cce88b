using Divvy.Coordination.Monitoring;

namespace Divvy.Coordination.Doctor;

/// <summary>What the instances of a namespace report about their entities and their store.</summary>
internal sealed record StateFacts(string Namespace, EntitiesView Entities, StorageView Storage, DateTimeOffset Now)
{
    public IReadOnlyList<(string Instance, string Setting)> EmptySettings { get; init; } = [];
}
