using Divvy.Rpc.Listening;
using Divvy.Rpc.Tls;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>Certificates of a port; read again when their files change.</summary>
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
    internal RpcListenOptions Load(ILogger logger)
    {
        try
        {
            return new RpcListenOptions
            {
                Certificates =
                    TlsMaterial.Watch(CertificatePath ?? "", KeyPath, AuthorityPath, logger.CertificatesStay),
            };
        }
        catch (InvalidOperationException failure)
        {
            throw new ShardServerException(ServerProblem.NotFound, failure.Message, failure);
        }
    }
}
