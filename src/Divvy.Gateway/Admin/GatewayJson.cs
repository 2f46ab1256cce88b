using System.Text.Json.Serialization;

namespace Divvy.Gateway.Admin;

/// <summary>The JSON context of the gateway's admin endpoints. Unknown members are rejected to catch typos.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    PropertyNameCaseInsensitive = true,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(GatewayView))]
[JsonSerializable(typeof(CacheChange))]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class GatewayJson : JsonSerializerContext;
