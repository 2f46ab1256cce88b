using System.Net;
using System.Net.Security;
using Divvy.Node.Life;
using Divvy.Rpc.Tls;
using Divvy.Store.Peers;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Network;

/// <summary>How the node port is protected, and the log of peers that are set up differently. Thread-safe.</summary>
/// <param name="tls">Certificates, or keys derived from a secret; null: the port is unprotected.</param>
/// <param name="members">The same for Raft's connections.</param>
/// <param name="time">Limits how often a cause is logged.</param>
/// <param name="logger">The node's log.</param>
internal sealed class NodeSecurity(
    ReloadedFiles<TlsMaterial>? tls, PeerTlsOptions? members, TimeProvider time, ILogger logger)
{
    public const string DifferentSecret =
        "it has a different secret, or certificates instead of one. That is normal while either node is starting and"
        + " has not yet read the secret from its database";

    public const string EndedHandshake =
        "it has ended the handshake. A node does that if it has a different secret, or certificates instead of one,"
        + " and its own log then says so. That is normal while either node is starting or stopping";

    /// <summary>Nodes retry several times a second.</summary>
    private static readonly TimeSpan repeatAfter = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<(bool IsInbound, string Cause), long> loggedAt = [];

    public ReloadedFiles<TlsMaterial>? Tls => tls;

    public PeerTlsOptions? Members => members;

    /// <summary>Null: the keys come from the node's own settings, or there are none.</summary>
    public DatabaseSecret? DatabaseSecret { get; init; }

    public bool AcceptsPlaintext => tls?.Current.AcceptsPlaintext ?? true;

    public bool SendsPlaintext => tls?.Current.SendsPlaintext ?? true;

    /// <summary>Whether anyone on the network can join at a port that is bound to this address.</summary>
    public bool IsOpenAt(IPAddress address) => AcceptsPlaintext && !IPAddress.IsLoopback(address);

    /// <param name="remote">The caller.</param>
    /// <param name="onChecked">Called when the caller's secret is checked.</param>
    public SslServerAuthenticationOptions ForServer(EndPoint? remote, Action onChecked)
    {
        var material = tls!.Current;
        var options = material.ForServer();
        if (material.PinnedKeys is null)
            return options;
        options.RemoteCertificateValidationCallback = (_, shown, _, _) =>
        {
            onChecked();
            if (material.IsPinned(shown))
                return true;
            ReportInbound(remote, shown is null ? "it did not prove that it has the secret" : DifferentSecret);
            return false;
        };
        return options;
    }

    public void ReportInbound(EndPoint? remote, string cause)
    {
        if (IsDue(isInbound: true, cause))
            logger.Rejected($"{remote}", cause);
    }

    public void ReportOutbound(string address, string cause)
    {
        if (IsDue(isInbound: false, cause))
            logger.Distrusted(address, cause);
    }

    private bool IsDue(bool isInbound, string cause)
    {
        lock (gate)
        {
            foreach (var (key, at) in loggedAt)
            {
                if (time.GetElapsedTime(at) >= repeatAfter)
                    loggedAt.Remove(key);
            }

            return loggedAt.TryAdd((isInbound, cause), time.GetTimestamp());
        }
    }
}
