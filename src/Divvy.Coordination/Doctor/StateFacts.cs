using Divvy.Coordination.Monitoring;
using Divvy.Coordination.Safety;

namespace Divvy.Coordination.Doctor;

/// <summary>What the instances of a namespace report about their entities and their store.</summary>
internal sealed record StateFacts(string Namespace, EntitiesView Entities, StorageView Storage, DateTimeOffset Now)
{
    public IReadOnlyList<(string Instance, string Setting)> EmptySettings { get; init; } = [];

    /// <inheritdoc cref="MonitoringReader.ReadOmissions"/>
    public IReadOnlyList<(string Instance, List<string>? Omissions)> Omissions { get; init; } = [];

    public UnfinishedImport? Import { get; init; }
}
