using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Connections;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Overload;
using Divvy.Client.Peers;
using Divvy.Client.Requests;
using Divvy.Core.Identity;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Calls.Server;

/// <summary>Where callers' connections come in: <c>GET /_divvy/calls/{namespace}</c> with an upgrade to
/// <c>divvy-call</c>. Thread-safe.</summary>
internal sealed class CallEndpoint : IPeerEndpoint, IDisposable
{
    private readonly Dictionary<string, CallMethod>.AlternateLookup<ReadOnlySpan<char>> methods;
    private readonly ConcurrentDictionary<string, ShardPlace> places = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ShardPlace>.AlternateLookup<ReadOnlySpan<char>> placesByText;
    private readonly Lazy<CallConnectionPool> peers;
    private readonly Ticker ticker;
    private CallerRights? localRights;
    private int connections;
    private int calls;

    /// <exception cref="InvalidOperationException">Two handlers answer one kind of call.</exception>
    public CallEndpoint(ShardHost host, ShardCallOptions options, IEnumerable<CallMethod> methods, ILogger logger)
    {
        (Host, Options, Log) = (host, options, logger);
        var byName = new Dictionary<string, CallMethod>(StringComparer.Ordinal);
        foreach (var method in methods)
        {
            method.Serializer = options.Serializer;
            if (!byName.TryAdd(method.Name, method))
            {
                throw new InvalidOperationException(
                    $"two handlers handle calls named '{method.Name}': give one of the request types its own name"
                        + " with [ShardCall(\"...\")]");
            }
        }
        this.methods = byName.GetAlternateLookup<ReadOnlySpan<char>>();
        placesByText = places.GetAlternateLookup<ReadOnlySpan<char>>();
        // Deadlines need no clock that runs while the machine sleeps, and the system's costs less.
        Time = host.Time is BootTimeProvider ? TimeProvider.System : host.Time;
        Work = new WorkQueue(Time);
        peers = new(() => new CallConnectionPool(host.Namespace, options.ForConnections(), Time, host.Proxies)
        {
            Cluster = () => host.Cluster,
            Credential = () => host.Verifier.Credential,
        });
        ticker = new Ticker(Time);
    }

    public PathString Prefix { get; } = CallPath.Prefix;

    /// <summary>Null: no handler has an authorization policy.</summary>
    public CallAuthorizer? Authorizer { get; init; }

    public ShardHost Host { get; }

    public ShardCallOptions Options { get; }

    public ILogger Log { get; }

    public TimeProvider Time { get; }

    public long NowMs => Time.NowMs();

    /// <summary>Calls that do not run on the reader of their line.</summary>
    public WorkQueue Work { get; }

    public bool IsFull => Volatile.Read(ref calls) >= Options.MaxCallsTaken;

    public IEnumerable<CallMethod> Methods => methods.Dictionary.Values;

    /// <summary>Lines to other instances, for calls that are sent on.</summary>
    public CallConnectionPool Peers => peers.Value;

    public CallMethod? Find(string name) => methods.Dictionary.GetValueOrDefault(name);

    public CallMethod? Find(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[CallHead.MaxMethodBytes];
        return methods.TryGetValue(text[..Encoding.UTF8.GetChars(name, text)], out var method) ? method : null;
    }

    public string DescribeUnknown(ReadOnlySpan<byte> name) =>
        $"instance {Host.InstanceId} has no handler for calls named '{Encoding.UTF8.GetString(name)}'";

    /// <summary>Lets a call in where the shard is owned and open; null: the host decides what else becomes of
    /// it.</summary>
    public ShardAdmission? TryEnter(ReadOnlySpan<byte> shard, out ShardPlace place)
    {
        Span<char> text = stackalloc char[CallHead.MaxShardBytes];
        text = text[..Encoding.UTF8.GetChars(shard, text)];
        var isKnown = placesByText.TryGetValue(text, out place!);
        var admission = Host.TryEnter(isKnown ? place.Shard : new ShardId(new string(text)));
        if (admission is not null && place?.Generation != admission.Generation)
            place = PlaceOf(admission);
        return admission;
    }

    /// <summary>What its handler finds around it.</summary>
    public ShardPlace PlaceOf(ShardAdmission admission)
    {
        if (places.TryGetValue(admission.Shard.Value, out var known) && known.Generation == admission.Generation)
            return known;
        return places[admission.Shard.Value] = new ShardPlace(Host, admission.Shard, admission.Generation);
    }

    /// <summary>Something is under way that has a deadline.</summary>
    public void Wake() => ticker.Wake();

    public void CountCalls(int change) => Interlocked.Add(ref calls, change);

    /// <summary>What a caller in this process may call: the same as if the owner were another instance.</summary>
    /// <param name="wasDenied">The last verdict has denied the call.</param>
    public async ValueTask<CallerRights> AuthorizeLocalAsync(bool wasDenied = false)
    {
        if (localRights is { } known && known.IsCurrent(Host.Verifier, Time)
            && !(wasDenied && known.AreDenialsOutdated(Time)))
            return known;
        var self = Host.Verifier.Verify(Host.Verifier.Credential.ProofFor(PeerPurpose.Connect));
        return localRights = await Authorizer!.AuthorizeLocalAsync(self, Options, Host.Options.Address)
            .ConfigureAwait(false);
    }

    public async Task HandleAsync(HttpContext context, string? path)
    {
        var response = context.Response;
        if (path is null || path.Trim('/') != Host.Namespace)
        {
            response.StatusCode = StatusCodes.Status421MisdirectedRequest;
            await response.WriteAsync($"this instance serves namespace {Host.Namespace}").ConfigureAwait(false);
            return;
        }
        // A connection outlives the check, so one that names a cluster is taken only once this instance knows its own.
        if (context.Request.Headers[ShardHeaders.Cluster] is [var cluster, ..]
            && (Host.Cluster is null || Host.IsForeign(cluster)))
        {
            response.StatusCode = StatusCodes.Status421MisdirectedRequest;
            await response.WriteAsync(
                Host.Cluster is null ? "this instance has not registered yet" : ShardProblems.OtherClusterDetail(Host))
                .ConfigureAwait(false);
            return;
        }
        if (Options.AcceptConnection is { } accepts && !await accepts(context).ConfigureAwait(false))
        {
            response.StatusCode = StatusCodes.Status403Forbidden;
            await response.WriteAsync("this connection is not accepted here").ConfigureAwait(false);
            return;
        }
        if (!UpgradeAcceptor.IsRequested(context, CallPath.Protocol))
        {
            response.StatusCode = StatusCodes.Status426UpgradeRequired;
            response.Headers.Upgrade = CallPath.Protocol;
            await response.WriteAsync(
                $"this path accepts HTTP/1.1 upgrades to {CallPath.Protocol}; a proxy must pass on the Upgrade header")
                .ConfigureAwait(false);
            return;
        }
        try
        {
            var refusal = Interlocked.Increment(ref connections) > Options.MaxConnections
                ? $"this instance has {Options.MaxConnections} connections, which is its MaxConnections"
                : Host.Ended.IsCancellationRequested ? "this instance has stopped" : null;
            if (refusal is null)
            {
                await ServeAsync(context).ConfigureAwait(false);
                return;
            }
            response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await response.WriteAsync(refusal).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref connections);
        }
    }

    private async Task ServeAsync(HttpContext context)
    {
        var response = context.Response;
        response.Headers[CallPath.MaxBytesHeader] = Options.MaxMessageBytes.ToString(CultureInfo.InvariantCulture);
        var most = int.TryParse(
            context.Request.Headers[CallPath.MaxBytesHeader], NumberStyles.None, CultureInfo.InvariantCulture,
            out var said)
            ? said
            : Options.MaxMessageBytes;
        var peer = RequestArrival.Of(context).Peer;
        var rights = Authorizer is null
            ? new CallerRights(peer, FrozenSet<CallGuard>.Empty, null)
            : await Authorizer.AuthorizeAsync(context, peer).ConfigureAwait(false);
        var stream = await UpgradeAcceptor.AcceptAsync(context, CallPath.Protocol).ConfigureAwait(false);
        var line = new ServerConnection(this, stream, most, rights);
        ticker.Add(line);
        try
        {
            await line.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            ticker.Remove(line);
        }
    }

    public void Dispose()
    {
        ticker.Dispose();
        if (peers.IsValueCreated)
            peers.Value.Dispose();
    }
}
