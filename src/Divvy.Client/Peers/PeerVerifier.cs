using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Peers;

/// <summary>Decides whom an instance accepts as a peer, by the keys that come with its session (docs/operate/trust.md).
/// Thread-safe.</summary>
/// <remarks>No clock decides whether a credential is valid: it is valid until the servers retire its key, so nothing
/// expires while they are down. Before its first session an instance accepts only itself, for its warm-up.</remarks>
/// <param name="mayAcceptOlderPeers">The application's setting.</param>
/// <param name="time">The clock of <see cref="Grace"/>.</param>
internal sealed class PeerVerifier(bool mayAcceptOlderPeers, TimeProvider time)
{
    /// <summary>How long older peers are still accepted after the last one has left. It covers a peer that is on its
    /// way from one server to another.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private const int MaxProofLength = 1_024;
    private const int MaxCached = 4_096;

    private readonly ConcurrentDictionary<string, PeerIdentity> verified = new(StringComparer.Ordinal);
    private readonly PeerKey ownKey = new(ByteString.CopyFrom(RandomNumberGenerator.GetBytes(32)));
    private volatile PeerKey[] keys = [];
    private volatile PeerCredential? issued;
    private PeerCredential? own;
    private long olderPeersUntil = long.MinValue;

    /// <summary>This instance's credential; without one from the servers, one that only it accepts.</summary>
    public PeerCredential Credential =>
        issued ?? (own ??= PeerCredential.Issue(ownKey.Bytes.Span, "", isHost: true));

    /// <summary>The credential that other instances accept; null: no server has issued one.</summary>
    public PeerCredential? IssuedCredential => issued;

    /// <summary>Whether a request without a credential counts as a peer's.</summary>
    public bool AcceptsOlderPeers =>
        Volatile.Read(ref olderPeersUntil) is not long.MinValue and var until && time.GetTimestamp() < until;

    /// <summary>Takes what the session's server says; null: that server issues no credentials. One caller at a
    /// time.</summary>
    public void Apply(PeerAccess? access)
    {
        var before = keys;
        keys =
        [
            .. from bytes in access?.Keys ?? []
               select before.FirstOrDefault(key => key.Bytes == bytes) ?? new PeerKey(bytes),
        ];
        foreach (var key in before.Except(keys))
            key.Retire();
        issued = PeerCredential.Of(access?.Credential, issued);
        var graceEnd = time.GetTimestamp() + (long)(Grace.TotalSeconds * time.TimestampFrequency);
        Volatile.Write(
            ref olderPeersUntil,
            mayAcceptOlderPeers && access?.HasOlderPeers != false ? long.MaxValue
                : Math.Min(olderPeersUntil, graceEnd));
    }

    /// <summary>Null: the proof is malformed, forged, of another namespace or cluster, or too old.</summary>
    public PeerIdentity? Verify(string? proof)
    {
        if (proof is null || proof.Length > MaxProofLength)
            return null;
        if (verified.TryGetValue(proof, out var known) && !known.Key.IsRetired)
            return known;
        if (Check(proof) is not { } identity)
            return null;
        if (verified.Count >= MaxCached)
            verified.Clear();
        return verified[proof] = identity;
    }

    /// <summary>Whether this instance itself has sent the request, before it had a session.</summary>
    public bool IsOwn(PeerIdentity? peer) => peer?.Key == ownKey;

    private PeerIdentity? Check(string proof)
    {
        if (proof.Split('.') is not [[var letter], var role, var user, _] || !Enum.IsDefined((PeerPurpose)letter))
            return null;
        var (purpose, claims) = ((PeerPurpose)letter, $"{role}.{user}");
        foreach (var key in keys.Append(ownKey))
        {
            var expected = PeerCredential.Prove(CredentialSignature.Sign(key.Bytes.Span, claims), purpose, claims);
            if (CryptographicOperations.FixedTimeEquals(
                MemoryMarshal.AsBytes(expected.AsSpan()), MemoryMarshal.AsBytes(proof.AsSpan())))
            {
                var name = Base64Url.IsValid(user) ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(user)) : "";
                return new PeerIdentity(name, role == CredentialSignature.HostRole, purpose, key);
            }
        }
        return null;
    }
}
