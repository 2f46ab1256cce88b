using System.Security.Cryptography;
using Divvy.Rpc.Tls;

namespace Divvy.Node.Network;

/// <summary>The shared secret of nodes that take it from their database. Until it is read, a random one keeps everybody
/// out. One writer, any readers.</summary>
internal sealed class DatabaseSecret
{
    private string secret = RandomNumberGenerator.GetHexString(2 * SharedSecret.MinLength);

    public DatabaseSecret(TimeProvider time) => Keys = new([], () => SharedSecret.Derive(secret), time);

    public ReloadedFiles<TlsMaterial> Keys { get; }

    /// <exception cref="InvalidOperationException">It is too short. The former one stays in use.</exception>
    public void Use(string next)
    {
        if (next == secret)
            return;
        secret = next;
        Keys.Reload();
    }
}
