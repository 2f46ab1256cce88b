using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Divvy.Store.Auth;

/// <summary>
/// Hashes passwords so that whoever reads the log or a snapshot cannot tell them: PBKDF2 with HMAC-SHA-256 (RFC 8018),
/// a salt for each, as <c>pbkdf2-sha256$ITERATIONS$SALT$HASH</c>, the last two in base64. Users who came from
/// etcd keep their <see cref="Bcrypt"/> hashes. The count is kept with each hash, so raising it leaves the old ones
/// valid.
/// <para>A hash costs a good part of a second of one core by design. At most half of the cores hash at a time; the rest
/// wait in line, each with the call that it belongs to. A password that was right before costs neither the hash nor the
/// wait; a wrong one always costs both.</para>
/// </summary>
internal sealed class PasswordHasher(int iterations) : IDisposable
{
    private const string Algorithm = "pbkdf2-sha256";
    private const int SaltBytes = 16;
    private const int HashBytes = 32;

    private readonly SemaphoreSlim places = new(Math.Max(1, Environment.ProcessorCount / 2));
    private readonly KnownPasswords known = new();
    private int checks;

    /// <summary>How many passwords were hashed to check them.</summary>
    public int Checks => Volatile.Read(ref checks);

    public Task<string> HashAsync(string password, CancellationToken cancellationToken) =>
        InPlaceAsync(() => Hash(password, RandomNumberGenerator.GetBytes(SaltBytes)), cancellationToken);

    /// <summary>Whether this password was hashed to this.
    /// <exception cref="FormatException">The hash is of no kind that this version knows.</exception></summary>
    public Task<bool> VerifyAsync(string password, string hash, CancellationToken cancellationToken) =>
        known.Contains(password, hash)
            ? Task.FromResult(true)
            : InPlaceAsync(() => VerifyOnce(password, hash), cancellationToken);

    public void Dispose() => places.Dispose();

    private static bool Verify(string password, string hash)
    {
        if (Bcrypt.IsItsKind(hash))
            return Bcrypt.Verify(password, hash);
        if (hash.Split('$') is not [Algorithm, var count, var salt, var expected]
            || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations))
        {
            throw new FormatException("A password hash is of no kind that this version knows");
        }
        var wanted = Convert.FromBase64String(expected);
        var found = Derive(password, Convert.FromBase64String(salt), iterations, wanted.Length);
        return CryptographicOperations.FixedTimeEquals(found, wanted);
    }

    private static byte[] Derive(string password, byte[] salt, int iterations, int length) =>
        Rfc2898DeriveBytes.Pbkdf2(
            Encoding.UTF8.GetBytes(password), salt, iterations, HashAlgorithmName.SHA256, length);

    /// <summary>Of many clients that log in together, the first in line pays for all.</summary>
    private bool VerifyOnce(string password, string hash)
    {
        if (known.Contains(password, hash))
            return true;
        Interlocked.Increment(ref checks);
        if (!Verify(password, hash))
            return false;
        known.Add(password, hash);
        return true;
    }

    private string Hash(string password, byte[] salt)
    {
        var hash = Convert.ToBase64String(Derive(password, salt, iterations, HashBytes));
        return string.Create(
            CultureInfo.InvariantCulture, $"{Algorithm}${iterations}${Convert.ToBase64String(salt)}${hash}");
    }

    private async Task<T> InPlaceAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        await places.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await Task.Run(work, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            places.Release();
        }
    }
}
