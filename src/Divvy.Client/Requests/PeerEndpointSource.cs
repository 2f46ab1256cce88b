using Divvy.Client.Hosting;

namespace Divvy.Client.Requests;

/// <summary>Finds a further route under <c>/_divvy</c> for a host; null: it has none.</summary>
internal delegate IPeerEndpoint? PeerEndpointSource(ShardHost host);
