using Divvy.Rpc;
using Google.Protobuf;

namespace Divvy.Store.Services;

/// <summary>Binds methods behind the <see cref="MemberGate"/>.</summary>
internal sealed class GatedServices(RpcServices services, MemberGate gate, bool isForLearners = false)
{
    /// <summary>etcd's clients give up a watch that is rejected for lack of a leader.</summary>
    public bool AdmitsWatchesDuringElections { get; init; }

    public GatedServices Unary<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, Func<TRequest, RpcServerContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        services.Unary(
            method,
            (request, context) => Refuse(request, context) is { } refusal
                ? ValueTask.FromException<TResponse>(refusal)
                : handler(request, context));
        return this;
    }

    public GatedServices ServerStream<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        Func<TRequest, IRpcWriter<TResponse>, RpcServerContext, ValueTask> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        services.ServerStream(
            method,
            (request, responses, context) => Refuse(request, context) is { } refusal
                ? ValueTask.FromException(refusal)
                : handler(request, responses, context));
        return this;
    }

    public GatedServices Duplex<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        Func<IRpcReader<TRequest>, IRpcWriter<TResponse>, RpcServerContext, ValueTask> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var outlastsElection = AdmitsWatchesDuringElections && method.Path == EtcdMethods.Watch.Path;
        services.Duplex(
            method,
            (requests, responses, context) =>
            {
                if (gate.Refuse(context, isForLearners, outlastsElection) is { } refusal)
                    return ValueTask.FromException(refusal);
                if (MemberGate.NeedsLeader(context))
                    requests = new LeaderBoundReader<TRequest>(requests, gate.LeaderLost);
                return handler(requests, responses, context);
            });
        return this;
    }

    private RpcException? Refuse<TRequest>(TRequest request, RpcServerContext context) =>
        gate.Refuse(context, isForLearners || MemberGate.IsForLearners(request));
}
