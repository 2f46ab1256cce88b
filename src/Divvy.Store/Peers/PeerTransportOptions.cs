using Divvy.Consensus.Raft;

namespace Divvy.Store.Peers;

/// <summary>How a member talks to the others.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerTransportOptions
{
    /// <summary>The ID of this member.</summary>
    public required NodeId Self { get; init; }

    /// <summary>The ID of this member's cluster. Members of other clusters are rejected.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The display name of this member.</summary>
    public string Name { get; init; } = "";

    /// <summary>The URLs to listen on. Use <c>http://host:port</c>, or <c>https://host:port</c> with <see cref="Tls"/>.
    /// Port 0 selects a free port.</summary>
    public required IReadOnlyList<Uri> ListenUrls { get; init; }

    /// <summary>The source of connections when the process itself listens. See
    /// <see cref="PeerOptions.Door"/>.</summary>
    public PeerDoor? Door { get; init; }

    /// <summary>The URLs at which other members reach this one. Default: the listen URLs.</summary>
    public IReadOnlyList<Uri> AdvertiseUrls { get; init; } = [];

    /// <summary>The certificates for TLS. Required if this or any other member has an https URL.</summary>
    public PeerTlsOptions? Tls { get; init; }

    /// <summary>The directory for received snapshots, created if missing. Files left by earlier transfers
    /// (<c>*.part</c>, <c>*.received</c>) are deleted at startup.</summary>
    public required string SnapshotFolder { get; init; }

    /// <summary>Returns the cluster information for a process that wants to join, or null if it is not known yet.
    /// </summary>
    public Func<ClusterInformation?> Information { get; init; } = static () => null;

    public PeerLimits Limits { get; init; } = new();

    /// <summary>The interval between pings, which measure round-trip time and liveness. Default: 500 ms.</summary>
    public TimeSpan PingInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a connection can receive nothing before it is reopened. Default: 2 seconds.</summary>
    public TimeSpan DeadAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns how much longer than <see cref="DeadAfter"/> a connection may be silent at the moment.
    /// </summary>
    internal Func<TimeSpan> Grace { get; init; } = static () => TimeSpan.Zero;

    /// <summary>The total time limit for name lookup, connecting, TLS and the handshake. Default: 5 seconds.</summary>
    public TimeSpan DialTimeout { get; init; } = ClusterInformation.DefaultTimeout;

    /// <summary>How long to wait for a response, unless the caller cancels first. Default: 5 seconds.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a snapshot transfer can stall before both sides abandon it. Default: 30 seconds.</summary>
    public TimeSpan SnapshotStallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether a member of this cluster may send messages now. It can block.</summary>
    internal Func<Hello, CancellationToken, bool> MayConnect { get; init; } = static (_, _) => true;

    /// <summary>Whether the member's stored state lists another one as removed; null: it cannot be read yet.</summary>
    internal Func<NodeId, bool?> WasRemoved { get; init; } = static _ => false;

    /// <summary>Renews a lease for a <see cref="GuestRenewal"/>, and blocks meanwhile. Null: there are none.</summary>
    internal Func<long, TimeSpan?>? RenewForGuest { get; init; }

    /// <summary>The timers that keep connections alive. Null: those of the transport's clock.</summary>
    internal TimeProvider? Timers { get; init; }

    /// <summary>Opens the file a snapshot is received into.</summary>
    internal Func<string, Stream> CreateFile { get; init; } = static path =>
        new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0, useAsync: true);

    /// <summary>Returns one message for each invalid option, or an empty list.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Require(!Self.IsNone, nameof(Self), "must not be 0");
        errors.Require(ListenUrls.Count > 0, nameof(ListenUrls), "must name at least one URL");
        errors.InRange(ListenUrls.Count, 0, Hello.MaxUrls);
        errors.InRange(AdvertiseUrls.Count, 0, Hello.MaxUrls);
        errors.AddRange(ListenUrls.Select(PeerUrls.Complaint).OfType<string>()
            .Select(complaint => $"{nameof(ListenUrls)}: {complaint}."));
        errors.AddRange(AdvertiseUrls.Select(PeerUrls.Complaint).OfType<string>()
            .Select(complaint => $"{nameof(AdvertiseUrls)}: {complaint}."));
        foreach (var url in ListenUrls.Where(PeerUrls.IsTls))
            errors.Require(Tls is not null, nameof(Tls), $"{url} needs a certificate, its key and a trusted authority");
        errors.InRange(Name.Length, 0, Hello.MaxText);
        errors.Positive(PingInterval);
        errors.Check(DeadAfter, DeadAfter >= 2 * PingInterval, $"at least twice PingInterval ({PingInterval})");
        errors.AtLeast(Limits.FrameBytes, 2 * PeerLimits.ChunkBytes);
        return errors;
    }
}
