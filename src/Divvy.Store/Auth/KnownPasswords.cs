using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace Divvy.Store.Auth;

/// <summary>Remembers which password was right for a stored hash, as an HMAC under a key that never leaves this
/// process's memory. A changed password has another hash, so nothing needs to be withdrawn. Thread-safe.</summary>
internal sealed class KnownPasswords
{
    /// <summary>Beyond this all are forgotten, which costs each user one check.</summary>
    public const int MaxHashes = 10_000;

    private readonly byte[] key = RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes);
    private readonly ConcurrentDictionary<string, byte[]> proofs = new(StringComparer.Ordinal);

    public bool Contains(string password, string hash) =>
        proofs.TryGetValue(hash, out var proof)
        && CryptographicOperations.FixedTimeEquals(proof, Proof(password, hash));

    public void Add(string password, string hash)
    {
        if (proofs.Count >= MaxHashes)
            proofs.Clear();
        proofs[hash] = Proof(password, hash);
    }

    private byte[] Proof(string password, string hash) =>
        HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(hash + password));
}
