using Divvy.Configuration;
using Divvy.Coordination.Layout;
using Divvy.Core.Keys;
using Divvy.Node.Clustering;
using Divvy.Node.Discovery;
using Divvy.Node.Life;
using Divvy.Node.Network;
using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.Extensions.Logging;

namespace Divvy.Node;

/// <summary>Checks a node's options, and fills in what they leave open. An empty text says nothing.</summary>
internal sealed class NodeSettings
{
    private const string Loopback = "127.0.0.1";

    private const int MaxShards = HostedNamespace.MaxShards;

    /// <summary>The zone is part of every greeting.</summary>
    private const int MaxZoneLength = 256;

    private readonly List<(string Setting, string Text)> errors = [];
    private readonly string service;
    private readonly ShardNodeOptions options;
    private readonly ListenAddress? listen;
    private readonly INodeDiscovery? discovery;

    /// <summary>Null: one of several nodes on loopback that were told nothing.</summary>
    private readonly Uri? address;

    /// <summary>Without a disk and an address: the node takes the first free port from that of its address on.
    /// </summary>
    private readonly bool picksPort;

    /// <param name="service">The first namespace.</param>
    /// <param name="options">The options.</param>
    /// <param name="podAddress">The host of a node that has peers or a database, and no address.</param>
    /// <param name="database">Set if the node has no disk.</param>
    /// <exception cref="ShardServerException">Names all that is wrong.</exception>
    public NodeSettings(string service, ShardNodeOptions options, string? podAddress, NodeDatabase? database = null)
    {
        (this.service, this.options) = (service, options);
        Database = database;
        listen = ReadListen(nameof(options.Listen), options.Listen);
        Admin = IsAdminOff ? null : ReadListen(nameof(options.Admin), options.Admin);
        var isTold = Said(options.Peers) is not null || options.Discovery is not null || listen is not null
            || database is not null;
        picksPort = database is not null && Said(options.Address) is null && listen is null;
        if ((Said(options.Address) ?? (isTold ? Said(podAddress) : null)) is not { } text)
            Require(!isTold, nameof(options.Address), "is missing: set it so that other nodes can reach this one.");
        else if (NodeAddress.Read(text, listen?.Port ?? options.Port) is { } read)
            address = new Uri(NodeAddress.UrlOf(read));
        else
            errors.Add((nameof(options.Address), $"'{text}' is not a reachable address: {NodeAddress.Forms}."));
        discovery = options.Discovery ?? ReadPeers();
        CheckBootstrap();
        CheckValues();
        if (errors.Count > 0)
        {
            throw new ShardServerException(
                ServerProblem.Setting,
                $"invalid node settings: {string.Join(' ', errors.Select(one => $"{one.Setting} {one.Text}"))}",
                settings: [.. errors.Select(one => one.Setting).Distinct()]);
        }
    }

    public ListenAddress? Admin { get; }

    /// <inheritdoc cref="NodeConfig.Database"/>
    public NodeDatabase? Database { get; }

    public bool IsDevelopment { get; init; }

    /// <summary>Its peers come from a source that can change, such as DNS.</summary>
    public bool DiscoversPeers => discovery is not (null or StaticDiscovery);

    /// <summary>Every hosted namespace, the service's first; null: only that one.</summary>
    public IReadOnlyList<(string Name, NamespaceConfig Config)>? Namespaces { get; init; }

    /// <summary>Whether the node opens an admin port on loopback although none is set.</summary>
    public bool ServesConsole => IsDevelopment && !IsAdminOff;

    private bool IsAdminOff => "off".Equals(Said(options.Admin), StringComparison.OrdinalIgnoreCase);

    /// <exception cref="ShardServerException">The number of shards is out of range.</exception>
    public static NamespaceConfig NamespaceOf(ShardNodeOptions options) => new()
    {
        Shards = options.Shards is >= 1 and <= MaxShards ? options.Shards : throw new ShardServerException(
            ServerProblem.Setting,
            $"Shards is {options.Shards}; it must be 1 to {MaxShards}.",
            settings: nameof(options.Shards)),
        Layout = options.SplitHotShards ? NamespaceLayout.Ranges : NamespaceLayout.Fixed,
    };

    /// <summary>Null: the settings have an address or a data directory, or the node stores nothing.</summary>
    /// <exception cref="ShardServerException">The data is in the directory of another hosted namespace.</exception>
    public LocalSlot? TakeSlot()
    {
        if (Said(options.DataDirectory) is not null || options.Memberless || Database is not null)
            return null;
        if (Namespaces?.FirstOrDefault(space => Directory.Exists(RootOf(space.Name))).Name is { } old && old != service)
        {
            throw new ShardServerException(
                ServerProblem.Setting,
                $"the node's data is in {RootOf(old)}, and the first namespace names the cluster: call"
                    + $" AddShardNode(\"{old}\") before AddShardNode(\"{service}\").");
        }

        return address is null ? LocalSlot.Take(RootOf(service), options.Port) : null;
    }

    /// <inheritdoc cref="MisplacedData.Check"/>
    public void CheckDataDirectory(ILogger logger)
    {
        if (Said(options.DataDirectory) is { } directory && !options.Memberless && Database is null)
            MisplacedData.Check(directory, RootOf(service), logger);
    }

    public NodePort TakePort() =>
        listen is { } own ? NodePort.Take(own.Address.ToString(), own.Port, 1)
        : address is not null ? NodePort.Take(address.IdnHost, address.Port, picksPort ? PeerBook.MaxAddresses : 1)
        // The first port is for the node that bootstraps, and the next ones name the directories of others.
        : options.Memberless ? NodePort.Take(Loopback, 0, 1)
        : NodePort.Take(Loopback, options.Port, PeerBook.MaxAddresses);

    public void WarnIfUnreachable(NodePort port, ILogger logger)
    {
        if (listen is null && address is not null && LoopbackName.IsMisleading(address.Host, port.Address))
            logger.NameIsLoopback(address.Host, port.Address, "Divvy:Node:Listen");
    }

    /// <summary>Warns of valid options that others leave without effect.</summary>
    public void WarnOfIgnored(ILogger logger) => SettingsReporter.Warn(logger, FindIgnored());

    public NodeConfig ToConfig(int takenPort, LocalSlot? slot = null)
    {
        var url = address is null || picksPort ? new Uri($"http://{address?.Host ?? Loopback}:{takenPort}") : address;
        var number = slot?.Number ?? url.Port;
        var name = $"{(url.Host is Loopback or "localhost" ? "node" : url.IdnHost)}-{number}";
        var local = options.Memberless && address is null && Said(options.DataDirectory) is null
            ? new LocalPeers(Path.GetFullPath(RootOf(service)), options.Port) { ListsAll = true }
            : slot?.Peers;
        return new NodeConfig
        {
            Service = service,
            Name = Said(options.Name) ?? name[..Math.Min(name.Length, StoreLayout.MaxNameLength)],
            Address = NodeAddress.Of(url),
            Zone = Said(options.Zone),
            DataDirectory = Said(options.DataDirectory) ?? Path.Combine(RootOf(service), $"{number}"),
            // One process at a time holds the first port, so it alone founds.
            Discovery = local ?? (address is null ? new StaticDiscovery([$"{Loopback}:{options.Port}"]) : discovery),
            Home = local?.Home,
            IsAlone = slot?.IsOnly == true,
            BootstrapExpect = options.BootstrapExpect,
            Database = Database,
            MaxMembers = options.MaxMembers,
            NeverMember = options.Memberless,
            DeadAfter = options.DeadAfter,
            ElectionTimeout = options.ElectionTimeout,
            Namespace = Namespaces?[0].Config ?? NamespaceOf(options),
            MoreNamespaces = [.. Namespaces?.Skip(1) ?? []],
        };
    }

    // A namespace may contain a colon; a directory name on Windows may not.
    public static string RootOf(ShardNodeOptions options, string space) =>
        Path.Combine(options.DataRoot, OperatingSystem.IsWindows() ? space.Replace(':', '+') : space);

    private string RootOf(string space) => RootOf(options, space);

    private static string? Said(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();

    private INodeDiscovery? ReadPeers()
    {
        try
        {
            return Said(options.Peers) is { } peers
                ? PeerSetting.Read(peers, address?.Port ?? options.Port, address?.HostNameType == UriHostNameType.IPv6)
                : null;
        }
        catch (FormatException failure)
        {
            errors.Add((nameof(options.Peers), failure.Message));
            return null;
        }
    }

    private ListenAddress? ReadListen(string setting, string? text)
    {
        if (Said(text) is not { } said)
            return null;
        Require(ListenAddress.TryParse(said, out var read, out var error) && read.Port > 0, setting, error);
        return read.Port > 0 ? read : null;
    }

    private IEnumerable<IgnoredSetting> FindIgnored()
    {
        var defaults = new ShardNodeOptions();
        if (address is not null && options.Port != defaults.Port && options.Port != address.Port)
            yield return new("Node:Port", $"Address or Listen has the port {address.Port}.");
        if (options.Memberless)
        {
            const string NoMember = "a memberless node has no member of the store, and opens no Admin port.";
            if (Admin is not null)
                yield return new("Node:Admin", NoMember);
            if (address is not null && Said(options.DataDirectory) is not null)
                yield return new("Node:DataDirectory", NoMember);
            if (options.MaxMembers != defaults.MaxMembers)
                yield return new("Node:MaxMembers", NoMember);
        }
        else if (Admin is null && !ServesConsole)
        {
            const string NoAdmin = "it applies to the Admin port, which is off. Set Node:Admin.";
            if (options.AdminTls is not null)
                yield return new("Node:AdminTls", NoAdmin);
            if ((Said(options.Access.UsersFile) ?? Said(options.Access.Anonymous)) is not null)
                yield return new("Node:Access", NoAdmin);
        }
    }

    private void CheckBootstrap()
    {
        const string setting = nameof(options.BootstrapExpect);
        var (expect, listed) = (options.BootstrapExpect, (discovery as StaticDiscovery)?.Addresses.Count ?? 1);
        Between(setting, expect, 0, PeerBook.MaxAddresses);
        Require(listed <= PeerBook.MaxAddresses, nameof(options.Peers), $"lists over {PeerBook.MaxAddresses} nodes.");
        Require(options.Discovery is null || Said(options.Peers) is null, nameof(options.Peers), "excludes Discovery.");
        var hasPeers = address is null || Said(options.Peers) is not null || options.Discovery is not null
            || Database is not null;
        if (options.Memberless)
            Require(hasPeers, nameof(options.Peers), "is missing: a memberless node can only join other nodes.");
        else if (discovery is not (null or StaticDiscovery))
            Require(expect != 0, setting, "is missing: discovery may find only some nodes, so set how many start.");
        else if (errors.Count == 0)
            Require(expect <= listed, setting, $"is {expect}, but Peers lists fewer nodes.");
    }

    private void CheckValues()
    {
        var rule = $"is not 1 to {StoreLayout.MaxNameLength} letters, digits, '-', '_', '.', ':'.";
        Require(StoreLayout.IsName(service), "Namespace", $"'{service}' {rule}");
        if (Said(options.Name) is { } name)
            Require(StoreLayout.IsName(name), nameof(options.Name), $"'{name}' {rule}");
        Require(!(options.Zone?.Length > MaxZoneLength), nameof(options.Zone), $"exceeds {MaxZoneLength} characters.");
        Between(nameof(options.Port), options.Port, 1, ushort.MaxValue);
        Between(nameof(options.MaxMembers), options.MaxMembers, Autopilot.MaxVoters, Autopilot.MaxMembers);
        Between(nameof(options.SessionTtl), options.SessionTtl, TimeSpan.FromSeconds(2), TimeSpan.FromHours(1));
        Between(nameof(options.DeadAfter), options.DeadAfter, TimeSpan.FromSeconds(2), TimeSpan.FromDays(1));
        var longest = options.SessionTtl / 2;
        Between(nameof(options.ElectionTimeout), options.ElectionTimeout, TimeSpan.FromMilliseconds(100), longest);
        Between(nameof(options.Shards), options.Shards, 1, MaxShards);
    }

    private void Between<T>(string setting, T value, T least, T most)
        where T : IComparable<T> => Require(
        value.CompareTo(least) >= 0 && value.CompareTo(most) <= 0,
        setting,
        $"is {value}; it must be {least} to {most}.");

    private void Require(bool holds, string setting, string text)
    {
        if (!holds)
            errors.Add((setting, text));
    }
}
