using System.Net;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Tls;
using Divvy.Server.Addresses;
using Divvy.Store;
using Divvy.Store.Disk;
using Divvy.Store.Failpoints;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>The embedded store of a server: opened, with its failpoints, and a way into it that only this process
/// has.</summary>
internal sealed class OwnStore : IAsyncDisposable
{
    private readonly IAsyncDisposable? failpoints;

    private OwnStore(EmbeddedStore store, IAsyncDisposable? failpoints)
    {
        Store = store;
        this.failpoints = failpoints;
        var own = new RpcServices();
        store.MapInternalTo(own);
        store.Metrics.Rpc.Observe(own);
        Channel = new InProcessChannel(own);
    }

    public EmbeddedStore Store { get; }

    /// <summary>See <see cref="ValueQuota"/>.</summary>
    public required long ValueLimit { get; init; }

    /// <summary>Whether every connection to Raft's port has needed a shared secret since the start.</summary>
    public bool RequiresPeerSecret { get; private init; }

    /// <summary>Into the store as the process itself, whatever users the store has.</summary>
    public InProcessChannel Channel { get; }

    /// <summary>Opens the store that the settings describe, or makes it, or joins the cluster of others.
    /// <exception cref="ShardServerException">It cannot be: says why, and what to do.</exception></summary>
    public static async Task<OwnStore> OpenAsync(
        ShardServerOptions server, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var settings = server.Store;
        var tls = LoadPeerTls(settings, loggers.CreateLogger<ShardServer>().Escaped());
        var joined = await JoinAsync(settings, tls, cancellationToken);
        var options = server.NodeStore
            ?? settings.ToOptions(
                server.ClientUrl, server.Tls is { AuthorityPath: not null, NamesUsers: true }, joined);
        if (tls is not null && options.Peers is { } peers)
            options = options with { Peers = peers with { Tls = tls } };
        var store = await OpenStoreAsync(options, loggers, cancellationToken);
        try
        {
            store.Metrics.Rpc.IsExtensive = settings.HasExtensiveMetrics;
            if (server.NodeStore is null)
                await CheckPeerNamesAsync(options, loggers.CreateLogger<ShardServer>().Escaped(), cancellationToken);
            return new OwnStore(store, await FailpointsAsync(settings, options.Failpoints, cancellationToken))
            {
                ValueLimit = ValueQuota.LimitOf(options.QuotaBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
                RequiresPeerSecret = tls?.Secret?.Current.AcceptsPlaintext == false,
            };
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    /// <summary>Says what to do about a member that its cluster rejects.</summary>
    public ShardServerException Explain(MemberRejectedException rejected, ServerStoreOptions settings)
    {
        if (rejected.Remedy is { } remedy)
            return new(ServerProblem.Disk, $"{rejected.Message}. {remedy}", rejected);
        var add = $"'divvy store members add {string.Join(',', settings.OwnPeerUrls)} --learner'";
        var remove = rejected.IsRemoved ? "" : $"'divvy store members remove {Store.MemberId:x}' and ";
        return rejected.IsClone
            ? new(
                ServerProblem.InUse,
                $"{rejected.Message}. {settings.DataDirectory} is a copy of a running member's directory. To add this"
                + $" server as a new member, empty it, run {add}, and start the server with --join.",
                rejected)
            : new(
                ServerProblem.Disk,
                $"{rejected.Message}. Move {settings.DataDirectory} aside, run {remove}{add},"
                + " start the server again with an empty directory, and promote it.",
                rejected);
    }

    public async ValueTask DisposeAsync()
    {
        await Channel.DisposeAsync();
        if (failpoints is not null)
            await failpoints.DisposeAsync();
    }

    private static PeerTlsOptions? LoadPeerTls(ServerStoreOptions settings, ILogger logger)
    {
        const string Setting = nameof(settings.PeerSecretFile);
        if (settings.PeerSecretFile is not { } path)
            return settings.PeerTls;
        if (settings.PeerTls is not null)
        {
            throw new ShardServerException(
                ServerProblem.Setting, "members use either a secret or certificates, not both", settings: Setting);
        }

        try
        {
            return PeerTlsOptions.Of(SharedSecret.Watch(null, path, TimeProvider.System, logger.SecretNotReloaded));
        }
        catch (InvalidOperationException failure)
        {
            var problem = failure.InnerException is IOException ? ServerProblem.NotFound : ServerProblem.Setting;
            throw new ShardServerException(problem, failure.Message, failure, Setting);
        }
    }

    private static async Task CheckPeerNamesAsync(
        EmbeddedStoreOptions options, ILogger logger, CancellationToken cancellationToken)
    {
        foreach (var url in options.Peers?.ListenUrls.Where(url => url.HostNameType == UriHostNameType.Dns) ?? [])
        {
            var addresses = await Dns.GetHostAddressesAsync(url.IdnHost, cancellationToken);
            if (addresses.MinBy(one => one.AddressFamily) is { } bound && LoopbackName.IsMisleading(url.Host, bound))
                logger.NameIsLoopback(url.Host, bound, "--peer-listen (Store:PeerListen)");
        }
    }

    private static async Task<JoinedCluster?> JoinAsync(
        ServerStoreOptions settings, PeerTlsOptions? tls, CancellationToken cancellationToken)
    {
        if (settings.Join is not { } members || EmbeddedStore.HoldsMember(settings.DataDirectory!))
            return null;
        var own = settings.PeerUrls!;
        try
        {
            return await JoinedCluster.AskAsync(
                [.. members.Select(url => url.Url)],
                [.. own.Select(url => url.Url)],
                tls,
                cancellationToken);
        }
        catch (NotAddedException failure)
        {
            throw new ShardServerException(
                ServerProblem.NotFound,
                $"{failure.Message}. Add this member first, with a client URL of the cluster: divvy store members add"
                    + $" {string.Join(',', own)} --endpoints ENDPOINTS. If it was added under another URL, specify"
                    + " that one.",
                failure,
                nameof(ServerStoreOptions.PeerUrls));
        }
        catch (PeerUnavailableException failure)
        {
            throw new ShardServerException(
                ServerProblem.Unreachable,
                $"cannot join: {failure.Message}. Joining requires peer URLs, not client URLs.",
                failure,
                nameof(ServerStoreOptions.Join));
        }
        catch (InvalidOperationException failure)
        {
            throw new ShardServerException(ServerProblem.NotFound, failure.Message, failure);
        }
    }

    private static async Task<EmbeddedStore> OpenStoreAsync(
        EmbeddedStoreOptions options, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        try
        {
            return EmbeddedStore.Open(await EmptyMember.PlaceAsync(options, cancellationToken), loggers: loggers);
        }
        catch (DiskException failure) when (failure.IsInUse)
        {
            throw new ShardServerException(
                ServerProblem.InUse,
                $"{failure.Message} Stop the other server, or choose another directory.",
                failure,
                nameof(ServerStoreOptions.DataDirectory));
        }
        catch (IOException failure) when (failure.InnerException is System.Net.Sockets.SocketException)
        {
            throw new ShardServerException(
                ServerProblem.InUse,
                failure.Message,
                failure,
                nameof(ServerStoreOptions.Peers),
                nameof(ServerStoreOptions.PeerUrls),
                nameof(ServerStoreOptions.PeerListen));
        }
        catch (IOException failure)
        {
            // A disk that failed, or damage; the message names the file and what to do.
            throw new ShardServerException(ServerProblem.Disk, failure.Message, failure);
        }
        catch (ArgumentException failure)
        {
            throw new ShardServerException(ServerProblem.Setting, failure.Message, failure);
        }
        catch (InvalidOperationException failure)
        {
            throw new ShardServerException(ServerProblem.NotFound, failure.Message, failure);
        }
    }

    private static async Task<IAsyncDisposable?> FailpointsAsync(
        ServerStoreOptions settings, FailpointRegistry registry, CancellationToken cancellationToken)
    {
        if (settings.FailpointPresets is { } presets && registry.SetAll(presets) is { Count: > 0 } wrong)
        {
            throw new ShardServerException(
                ServerProblem.Setting,
                $"unknown or invalid failpoints are set: {string.Join("; ", wrong)}."
                    + $" There are {string.Join(", ", registry.All.Select(point => point.Name))}.",
                settings: nameof(ServerStoreOptions.FailpointPresets));
        }

        return settings.Failpoints is { } address
            ? await FailpointPort.OpenAsync(address, registry, cancellationToken)
            : null;
    }
}
