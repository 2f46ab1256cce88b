using System.Reflection;
using System.Runtime.CompilerServices;
using Divvy.Client.AspNetCore;
using Divvy.Client.CacheLeases;
using Divvy.Client.Framing;
using Divvy.Client.Hosting;
using Divvy.Client.Overload;
using Divvy.Client.Requests;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.ObjectPool;

namespace Divvy.Client.Calls.Server;

/// <summary>One kind of call that this application answers.</summary>
internal abstract class CallMethod(string name) : CallGuard(name)
{
    /// <summary>The guards with a policy that apply to only some of its requests.</summary>
    public abstract IReadOnlyList<CallGuard> RequestGuards { get; }

    /// <summary>Its handler held up the reader of a line the last time: the next one runs beside it.</summary>
    public bool IsSlow { get; set; }

    /// <summary>The serializer of the endpoint that serves it.</summary>
    public IShardCallSerializer? Serializer { get; set; }

    /// <inheritdoc cref="CallGuard.Authorize"/>
    public CallMethod AuthorizedAs(params MemberInfo?[] members)
    {
        Authorize(members);
        return this;
    }

    /// <summary>Why a caller may not make a call with this request; null: it may.</summary>
    public abstract string? FindDenial(
        CallerRights rights, bool isForwarded, ReadOnlySpan<byte> payload, IShardCallSerializer serializer);

    /// <summary>Has the serializer learn its types; no handler runs.</summary>
    public abstract void WarmUp(IShardCallSerializer serializer);

    /// <summary>Reads a request and makes it ready to run.</summary>
    public abstract RunningCall Read(ReadOnlySpan<byte> payload, IShardCallSerializer serializer);
}

/// <summary>One kind of call, with its handler.</summary>
internal sealed class CallMethod<TRequest, TReply>(IShardCallHandler<TRequest, TReply> handler)
    : CallMethod(CallContract<TRequest>.Name)
{
    private readonly DefaultObjectPool<RunningCall<TRequest, TReply>> free =
        new(new DefaultPooledObjectPolicy<RunningCall<TRequest, TReply>>(), 1_024);

    private MessageCopier<TRequest>? requests;
    private MessageCopier<TReply>? replies;

    /// <summary>Null: the same policy applies to all requests.</summary>
    public IRequestGuards<TRequest>? Guards { get; init; }

    public override IReadOnlyList<CallGuard> RequestGuards => Guards?.All ?? [];

    public bool IsGuarded => HasPolicy || RequestGuards.Count > 0;

    /// <summary>Checks only the policies, which is enough for a caller in the process of a host.</summary>
    public string? FindDenial(CallerRights rights, bool isForwarded, TRequest request)
    {
        var guards = Guards?.Of(request, isFromHost: rights.Peer is { IsHost: true }) ?? [];
        var unmet = guards.Append(this).FirstOrDefault(guard => !rights.Allows(guard, isForwarded));
        return unmet is null ? null : rights.DescribeForbidden(unmet);
    }

    public override string? FindDenial(
        CallerRights rights, bool isForwarded, ReadOnlySpan<byte> payload, IShardCallSerializer serializer)
    {
        // A peer without a credential can be an instance whose server issues none (docs/operate/trust.md).
        if (rights.Peer is { IsHost: false } && Guards?.FindReservedForHosts(payload) is { } reserved)
            return rights.DescribeReserved(reserved);
        if (RequestGuards.Count == 0 || rights.Forbidden.Count == 0)
            return rights.Allows(this, isForwarded) ? null : rights.DescribeForbidden(this);
        return ReadIfValid(payload, serializer, out var request)
            ? FindDenial(rights, isForwarded, request)
            : "the request is malformed, so it cannot be authorized";
    }

    public CopyFailure? TryCopyRequest(ref TRequest request, ShardCallOptions options) =>
        (requests ??= new(options)).TryCopy(ref request);

    public CopyFailure? TryCopyReply(ref TReply reply, ShardCallOptions options) =>
        (replies ??= new(options)).TryCopy(ref reply);

    /// <summary>Calls the handler. It may change what gateways keep copies of, so these are taken back first
    /// (R26).</summary>
    public ValueTask<TReply> InvokeAsync(
        ShardHost host,
        ShardAdmission admission,
        string? key,
        TRequest request,
        Deadline deadline,
        bool isOfHost,
        bool isForwarded,
        CancellationToken cancellationToken)
    {
        RequestKey.Enter(host.Namespace, admission, key);
        var shard = new Shard(host, admission, key)
        {
            Deadline = deadline,
            IsOfHost = isOfHost,
            IsForwarded = isForwarded,
        };
        var hash = LeasedKey.HashOf(key);
        var taken = host.Copies.BeginWriteAsync(admission.Shard, hash, writer: null);
        // Asked once: it may complete at any moment.
        var awaited = taken.IsCompletedSuccessfully ? null : taken;
        ValueTask<TReply> reply = default;
        var isRunning = false;
        try
        {
            if (awaited is null)
                reply = HandleAsync(host, admission, shard, request, cancellationToken);
            isRunning = !reply.IsCompleted || awaited is not null;
            return isRunning ? FinishAsync(host, admission, shard, request, awaited, reply, cancellationToken) : reply;
        }
        finally
        {
            if (!isRunning)
                host.Copies.EndWrite(admission.Shard, hash);
        }
    }

    public override void WarmUp(IShardCallSerializer serializer)
    {
        if (IProtocolMessage.SerializerOf<TRequest>(serializer) != serializer)
            return;
        using var reply = Scratch.Rent();
        serializer.Write(reply, default(TReply));
        using var request = Scratch.Rent();
        serializer.Write(request, default(TRequest));
        Read(request.Written, serializer);
    }

    public override RunningCall Read(ReadOnlySpan<byte> payload, IShardCallSerializer serializer)
    {
        var request = IProtocolMessage.SerializerOf<TRequest>(serializer).Read<TRequest>(payload);
        var call = free.Get();
        call.Prepare(this, request);
        return call;
    }

    /// <summary>Divvy's own calls guard the application's code where they reach it.</summary>
    private ValueTask<TReply> HandleAsync(
        ShardHost host, ShardAdmission admission, Shard shard, TRequest request, CancellationToken cancellationToken) =>
        host.Guard.Concerns(admission.Shard, shard.Key ?? admission.Shard.Value) && request is not IProtocolMessage
            ? HandleGuardedAsync(host, admission, shard, request, cancellationToken)
            : handler.HandleAsync(shard, request, cancellationToken);

    private async ValueTask<TReply> HandleGuardedAsync(
        ShardHost host, ShardAdmission admission, Shard shard, TRequest request, CancellationToken cancellationToken)
    {
        var work = new WorkName { Key = shard.Key ?? admission.Shard.Value, Method = Name, Input = HashOf(request) };
        TReply reply = default!;
        await host.Guard.RunAsync(admission.Shard, work, async _ =>
        {
            // The session may have ended meanwhile (R19).
            if (!admission.MayRelease())
                throw new OwnershipLostException(admission.Shard) { WasExecuted = false };
            reply = await handler.HandleAsync(shard, request, cancellationToken).ConfigureAwait(false);
        }, cancellationToken).ConfigureAwait(false);
        return reply;
    }

    private ulong HashOf(TRequest request)
    {
        using var scratch = Scratch.Rent();
        try
        {
            Serializer?.Write(scratch, request);
            return KeyHash.Of(scratch.Written);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // An owner need not be able to write what it can read.
            return 0;
        }
    }

    private static bool ReadIfValid(ReadOnlySpan<byte> payload, IShardCallSerializer serializer, out TRequest request)
    {
        try
        {
            request = IProtocolMessage.SerializerOf<TRequest>(serializer).Read<TRequest>(payload);
            return true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            request = default!;
            return false;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<TReply> FinishAsync(
        ShardHost host,
        ShardAdmission admission,
        Shard shard,
        TRequest request,
        Task? taken,
        ValueTask<TReply> reply,
        CancellationToken cancellationToken)
    {
        try
        {
            if (taken is null)
                return await reply.ConfigureAwait(false);
            await taken.ConfigureAwait(false);
            // The session may have ended meanwhile (R19).
            if (!admission.MayRelease())
                throw new OwnershipLostException(admission.Shard) { WasExecuted = false };
            return await HandleAsync(host, admission, shard, request, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            host.Copies.EndWrite(admission.Shard, LeasedKey.HashOf(shard.Key));
        }
    }

    public void Return(RunningCall<TRequest, TReply> call) => free.Return(call);
}
