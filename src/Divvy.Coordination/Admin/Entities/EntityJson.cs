using System.Text.Json.Serialization;
using Divvy.Coordination.Monitoring;

namespace Divvy.Coordination.Admin;

/// <summary>The JSON of the routes for entities and their store.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(EntitiesView))]
[JsonSerializable(typeof(StorageView))]
[JsonSerializable(typeof(IReadOnlyList<ExceptionView>))]
[JsonSerializable(typeof(EntityView))]
[JsonSerializable(typeof(List<QuarantineView>))]
[JsonSerializable(typeof(WorkPage))]
[JsonSerializable(typeof(WorkChanged))]
[JsonSerializable(typeof(WorkDropped))]
[JsonSerializable(typeof(PendingPage))]
internal sealed partial class EntityJson : JsonSerializerContext;
