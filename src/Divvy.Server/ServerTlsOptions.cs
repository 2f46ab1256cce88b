using Divvy.Rpc.Listening;
using Divvy.Rpc.Tls;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>The TLS certificates of a port. They are reloaded when their files change.</summary>
public sealed class ServerTlsOptions
{
    /// <summary>The path of the server certificate (PEM).</summary>
    public required string CertificatePath { get; set; }

    /// <summary>The path of the certificate's private key.</summary>
    public required string KeyPath { get; set; }

    /// <summary>The path of the authority certificate that verifies clients. If set, every client must present a
    /// certificate. Default: none.</summary>
    public string? AuthorityPath { get; set; }

    /// <summary>Whether the common name of a client certificate identifies the user in the store. Default: true.
    /// </summary>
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
