using Divvy.Access.Audit;
using Divvy.Access.Roles;
using Divvy.Rpc;
using Google.Protobuf;

namespace Divvy.Access;

/// <summary>Binds gRPC methods whose namespace is in their first message. A stream is checked again with each message
/// in either direction, so it is closed when its caller has lost the role.</summary>
/// <param name="services">Where they are bound.</param>
/// <param name="audit">Records denials.</param>
/// <param name="ruleOf">The role that a first message needs, and in which namespace.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GuardedMethods(
    RpcServices services, AuditLog audit, Func<IMessage, (AccessRole Role, string? Namespace)> ruleOf)
    : IRpcHandlerVisitor<RpcServices>
{
    public RpcServices Visit<TRequest, TResponse>(RpcHandler<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        if (handler.Unary is { } unary)
        {
            return services.Unary(handler.Method, (request, context) =>
            {
                Check(request, context);
                return unary(request, context);
            });
        }
        return services.Add(new RpcHandler<TRequest, TResponse>(handler.Method, (requests, responses, context) =>
        {
            var stream = new Stream<TRequest, TResponse>(requests, responses, first => Check(first, context));
            return handler.Invoke(stream, stream, context);
        })
        {
            Type = handler.Type,
        });
    }

    private void Check(IMessage? first, RpcServerContext context)
    {
        var caller = context.FindFeature<Caller>() ?? new Caller(Caller.AnonymousName, static () => null);
        var (role, space) = first is null ? (AccessRole.Admin, null) : ruleOf(first);
        try
        {
            caller.Demand(new AccessRule(role), space);
        }
        catch (AccessDeniedException denial)
        {
            audit.Denied(caller, context.Method, denial.Message);
            throw new RpcException(Refusal.CodeOf(denial), denial.Message);
        }
    }

    private sealed class Stream<TRequest, TResponse>(
        IRpcReader<TRequest> requests, IRpcWriter<TResponse> responses, Action<TRequest?> check)
        : IRpcReader<TRequest>, IRpcWriter<TResponse>
        where TRequest : class
    {
        private TRequest? first;

        public async ValueTask<TRequest?> ReadAsync(CancellationToken cancellationToken)
        {
            var request = await requests.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (request is not null)
                check(first ??= request);
            return request;
        }

        public ValueTask WriteAsync(TResponse response, CancellationToken cancellationToken)
        {
            check(first);
            return responses.WriteAsync(response, cancellationToken);
        }

        public ValueTask WriteAsync(IReadOnlyList<TResponse> several, CancellationToken cancellationToken)
        {
            check(first);
            return responses.WriteAsync(several, cancellationToken);
        }
    }
}
