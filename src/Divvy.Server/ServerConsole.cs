using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Divvy.Access;
using Divvy.Coordination;
using Divvy.Rpc.Tls;
using Divvy.Store;
using Divvy.Store.Front;
using Divvy.WebConsole;
using Divvy.WebConsole.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>Gives the console what only a server knows: its own member of the store, and its certificates.</summary>
internal static class ServerConsole
{
    /// <summary>Also for a server without a port, whose instances are looked at through another.</summary>
    public static CoordinationOptions Inform(CoordinationOptions options, EmbeddedStore? store) => options with
    {
        TakesReports = true,
        MemberId = store?.MemberId ?? 0,
        Peers = store is null ? null : new HistoryPeers(store),
        ReachedMembers = store is null ? null : () => store.Metrics.Peers.Active.Append(store.MemberId).ToHashSet(),
        DiskProblems = store is null ? null : store.Members.FindDiskProblemsAsync,
    };

    /// <summary>A node's instance has the name of its member.</summary>
    public static string MemberOf(EmbeddedStore store, string instance) =>
        store.Members.All.FirstOrDefault(member => member.Name == instance) is not { } found ? "none"
        : found.IsLearner ? "learner"
        : "voter";

    /// <summary>Until this is called the console's assembly is not loaded.</summary>
    public static IAsyncDisposable Map(
        WebApplication application,
        CoordinationServer coordination,
        AccessDoor door,
        ShardServerOptions settings,
        (EmbeddedStore? Store, EtcdFront? Front) own)
    {
        var members = new MemberSource
        {
            Own = own is ({ } store, { } front) ? (store.MemberId, front.RenderMetrics) : null,
            Tls = client => Trust(settings, client),
        };
        var loggers = application.Services.GetRequiredService<ILoggerFactory>();
        var site = new ConsoleSite(coordination, door, members, loggers);
        site.Map(application);
        return site;
    }

    private static void Trust(ShardServerOptions settings, SslClientAuthenticationOptions client)
    {
        var (etcd, tls) = (settings.EtcdCredentials, settings.Tls);
        var peers = settings.NodeStore?.Peers?.Tls ?? settings.Store.PeerTls;
        // Nodes with a shared secret have no authority.
        var authority = tls?.AuthorityPath ?? (peers?.TrustedAuthorityPath is { Length: > 0 } path ? path : null);
        try
        {
            var files = settings.Etcd is null
                ? TlsMaterial.Watch(tls?.CertificatePath, tls?.KeyPath, authority)
                : TlsMaterial.Watch(etcd?.CertificatePath, etcd?.KeyPath, etcd?.AuthorityPath);
            files.Current.ApplyTo(client);
            // The authority of clients or of peers need not be that of the members' own certificates.
            using var machine = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
            if (settings.Etcd is null)
                client.CertificateChainPolicy?.CustomTrustStore.AddRange(machine.Certificates);
        }
        catch (InvalidOperationException)
        {
            // The files are being replaced: the page shows the handshake that fails, and they are read again.
        }
    }
}
