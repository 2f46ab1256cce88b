using Divvy.Core.Identity;

namespace Divvy.Client.Peers;

/// <summary>What a proof is for. Each purpose has its own proof, so one that leaks through a redirect, or that a
/// gateway adds to a stranger's request, opens nothing else.</summary>
internal enum PeerPurpose
{
    /// <summary>A router's own request: its routing headers count.</summary>
    Route = 'r',

    /// <summary>A forwarded request: what the sender reports about the caller counts too.</summary>
    Forward = 'f',

    /// <summary>A request to one of Divvy's routes under <c>/_divvy</c>.</summary>
    Connect = CredentialSignature.ConnectPurpose,
}
