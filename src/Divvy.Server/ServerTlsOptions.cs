using System.Security.Cryptography.X509Certificates;
using Divvy.Rpc.Listening;
using Divvy.Rpc.Tls;

namespace Divvy.Server;

/// <summary>Certificates of the port that clients connect to.</summary>
public sealed class ServerTlsOptions
{
    /// <summary>The server's certificate (PEM).</summary>
    public required string CertificatePath { get; set; }

    /// <summary>Its private key.</summary>
    public required string KeyPath { get; set; }

    /// <summary>The authority of clients' certificates, each of which must then show one; null: clients show
    /// none.</summary>
    public string? AuthorityPath { get; set; }

    /// <summary>Whether the common name of a client's certificate is its user in the store. Default on.</summary>
    public bool NamesUsers { get; set; } = true;

    /// <exception cref="ShardServerException">A file cannot be read, or the key is another certificate's.</exception>
    internal RpcListenOptions Load()
    {
        try
        {
            using var pem = PemFiles.LoadCertificate(CertificatePath, KeyPath);
            return new RpcListenOptions
            {
                // Some platforms cannot use a key that exists in memory only.
                ServerCertificate = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null),
                ClientAuthorities = AuthorityPath is null ? null : PemFiles.LoadAuthorities(AuthorityPath),
            };
        }
        catch (InvalidOperationException failure)
        {
            throw new ShardServerException(ServerProblem.NotFound, failure.Message, failure);
        }
    }
}
