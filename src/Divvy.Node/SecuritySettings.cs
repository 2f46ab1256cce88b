using System.Net;
using Divvy.Node.Network;
using Divvy.Rpc.Tls;
using Divvy.Server;
using Divvy.Store.Peers;
using Microsoft.Extensions.Logging;

namespace Divvy.Node;

/// <summary>Loads the certificates or the secret of the node port.</summary>
internal static class SecuritySettings
{
    /// <exception cref="ShardServerException">The settings conflict, or a secret or a file is invalid.</exception>
    public static NodeSecurity Load(
        ShardNodeOptions options, TimeProvider time, ILogger logger, bool isDiskless = false)
    {
        if (new object?[] { options.Tls, options.Secret, options.SecretFile }.Count(one => one is not null) > 1)
            throw Invalid("set only one of Tls, Secret and SecretFile", nameof(options.Secret));
        if (isDiskless && options is { Tls: null, Secret: null, SecretFile: null })
        {
            var shared = new DatabaseSecret(time);
            return new NodeSecurity(shared.Keys, PeerTlsOptions.Of(shared.Keys), time, logger)
            {
                DatabaseSecret = shared,
            };
        }

        if (options.Tls is not { } files)
        {
            var secret = LoadSecret(options, time, logger);
            return new NodeSecurity(secret, secret is null ? null : PeerTlsOptions.Of(secret), time, logger);
        }

        var members = new PeerTlsOptions
        {
            CertificatePath = files.CertificatePath,
            KeyPath = files.KeyPath,
            TrustedAuthorityPath = files.AuthorityPath
                ?? throw Invalid("Tls needs AuthorityPath: nodes check each other", nameof(options.Tls)),
        };
        return new NodeSecurity(files.Load(logger).Certificates, members, time, logger);
    }

    /// <summary>Enforces <see cref="ShardNodeOptions.RequireSecret"/> for the address of the node port.</summary>
    /// <exception cref="ShardServerException">The port would be unprotected.</exception>
    public static void CheckPort(ShardNodeOptions options, NodeSecurity security, IPAddress address)
    {
        if (options.RequireSecret && security.Tls is null && security.IsOpenAt(address))
        {
            throw Invalid(
                $"anyone who can reach the node port at {address} could join and read all data. Give every node the"
                    + " same output of 'openssl rand -hex 32' in Divvy:Node:Secret or Divvy:Node:SecretFile",
                nameof(options.Secret));
        }
    }

    private static ReloadedFiles<TlsMaterial>? LoadSecret(ShardNodeOptions options, TimeProvider time, ILogger logger)
    {
        var (secret, path) = (options.Secret, options.SecretFile);
        try
        {
            return (secret ?? path) is null ? null : SharedSecret.Watch(secret, path, time, logger.SecretNotReloaded);
        }
        catch (InvalidOperationException failure)
        {
            var problem = failure.InnerException is IOException ? ServerProblem.NotFound : ServerProblem.Setting;
            throw new ShardServerException(problem, failure.Message, failure, nameof(options.Secret));
        }
    }

    private static ShardServerException Invalid(string message, string setting) =>
        new(ServerProblem.Setting, message, settings: setting);
}
