using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Coordination;
using Divvy.Ownership.Peers;
using Divvy.Ownership.Streams;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Ownership.Sessions;

/// <summary>Takes session streams: the registration first, then the stream until it ends.</summary>
internal sealed class SessionService(
    SessionServices services, SessionHub hub, StreamLimit limit, CoordinationOptions options)
{
    public async ValueTask HandleAsync(
        IRpcReader<InstanceMessage> requests, IRpcWriter<ServerMessage> responses, RpcServerContext context)
    {
        using var place = limit.Enter();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, limit.Stopping);
        try
        {
            var stream = await OpenAsync(requests, context.FindFeature<Caller>(), stop.Token).ConfigureAwait(false);
            using var older = stream.Outbox.Issuer is null
                ? services.OlderPeers.Add(stream.Space, $"instance {stream.Session.Instance}")
                : null;
            hub.Add(stream);
            try
            {
                await stream.RunAsync(requests, responses, stop.Token).ConfigureAwait(false);
            }
            finally
            {
                hub.Remove(stream);
                services.Loads.End(stream.Space, stream.Session);
            }
        }
        catch (OperationCanceledException) when (limit.Stopping.IsCancellationRequested)
        {
            throw new RpcException(RpcStatusCode.Unavailable, $"server {options.ServerId} is stopping: use another");
        }
        catch (EtcdException failure)
        {
            services.Metrics.StoreError("session");
            throw new RpcException(
                RpcStatusCode.Unavailable,
                $"server {options.ServerId} cannot reach its store: {failure.Message}", inner: failure);
        }
        catch (RpcException refusal)
        {
            services.Logger.RegistrationRefused(refusal.Detail);
            throw;
        }
    }

    private async Task<SessionStream> OpenAsync(
        IRpcReader<InstanceMessage> requests, Caller? caller, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(options.OpenTimeout, services.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            var message = await requests.ReadAsync(both.Token).ConfigureAwait(false);
            if (message?.Register is not { } register)
                throw new RpcException(
                    RpcStatusCode.InvalidArgument, "the first message of a session stream is Register");
            return await RegisterAsync(RegistrationRequest.From(register), caller, both.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
            when (late.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new RpcException(
                RpcStatusCode.Unavailable,
                $"server {options.ServerId} could not open the stream within {options.OpenTimeout.TotalSeconds:0.#} s:"
                    + " no registration came, or its store is behind or unavailable");
        }
    }

    /// <summary>An instance would serve empty values in another cluster, as behind a wrong prefix or directory (D9).
    /// Raised generations show that an operator has chosen this store.</summary>
    private void RequireClusterOfValues(RegistrationRequest request)
    {
        var own = services.Mirror.Current.Cluster;
        if (request.ValuesCluster is not var (id, floor) || id == own.Id || own.EventFloor > floor)
            return;
        throw new RpcException(
            RpcStatusCode.Unavailable,
            $"the values of {request.Instance} are in cluster {id}, but server {options.ServerId} has another store."
                + " Check its --etcd, --prefix and --data-dir. To continue with this store, run"
                + " 'divvy store raise-generations'");
    }

    private async Task<SessionStream> RegisterAsync(
        RegistrationRequest request, Caller? caller, CancellationToken cancellationToken)
    {
        var space = await services.Lookup.FindAsync(request.Space, cancellationToken).ConfigureAwait(false);
        if (space.Config!.Deleting && request.Session.IsNone)
        {
            throw new RpcException(
                RpcStatusCode.FailedPrecondition,
                $"the namespace {request.Space} is being deleted and takes no new instance");
        }
        RequireClusterOfValues(request);
        if (request.UsesCredentials)
            await services.PeerKeys.EnsureAsync(cancellationToken).ConfigureAwait(false);
        var ttl = space.Config!.SessionTtlMs is { } milliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : options.SessionTtl;
        Registration registration;
        try
        {
            registration = await services.Registrar.RegisterAsync(request, ttl, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (RpcException)
        {
            services.Metrics.Registration(request.Space, "refused");
            throw;
        }
        services.Metrics.Registration(request.Space, registration.Resumed ? "resumed" : "new");
        // Roles no older than what the session has seen, from here or from another server (R12).
        var since = registration.Revision > request.Seen ? registration.Revision : request.Seen;
        await services.Mirror.WaitForAsync(since, cancellationToken).ConfigureAwait(false);
        var greeting = new Registered
        {
            Session = registration.Session.Session.Value,
            TtlMs = (long)registration.WithoutExtension(ttl).TotalMilliseconds,
            Server = options.ServerId,
            Resumed = registration.Resumed,
            Mode = RoleMessages.ToMessage(space.Config.Mode),
            Layout = RoleMessages.ToMessage(space.Config.Layout),
            ActivationTimeoutMs = space.Config.ToDeadlines().ActivationTimeoutMs,
            TakesReports = options.TakesReports,
            KeepsHistory = options.TakesReports,
            TakesBatches = true,
            IsDurable = options.HasDurableStore,
            Cluster = services.Mirror.Current.Cluster.Id,
            EventFloor = services.Mirror.Current.Cluster.EventFloor,
        };
        if (registration.Resumed)
        {
            services.Logger.Resumed(registration.Session, request.Space);
            services.Redistributions.CarriesOn(services.Mirror.Current.Get(request.Space), registration.Session);
        }
        else
        {
            services.Logger.Registered(registration.Session, request.Space, request.Record.Address);
        }
        services.Loads.Begin(request.Space, registration.Session, isNew: !registration.Resumed);
        var outbox = new SessionOutbox(registration.Session, greeting)
        {
            Issuer = request.UsesCredentials ? new CredentialIssuer(request.Space, caller) : null,
            Time = services.Time,
        };
        return new SessionStream(request.Space, registration.Session, outbox, services);
    }
}
