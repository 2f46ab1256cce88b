using System.Diagnostics.CodeAnalysis;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Calls;

/// <summary>One shard's reply to <see cref="ShardCaller.CallAllAsync"/>, or its failure. Immutable.</summary>
public sealed class ShardResult<TReply>
{
    private readonly TReply reply;

    internal ShardResult(ShardId shard, HashRange range, TReply reply, ShardCallException? failure) =>
        (Shard, Range, this.reply, Failure) = (shard, range, reply, failure);

    public ShardId Shard { get; }

    /// <summary>The shard's key hash range.</summary>
    public HashRange Range { get; }

    [MemberNotNullWhen(false, nameof(Failure))]
    public bool IsSuccess => Failure is null;

    /// <summary>The failure, or null if the shard replied.</summary>
    public ShardCallException? Failure { get; }

    /// <exception cref="ShardCallException">The call has failed, so a total would be incomplete.</exception>
    public TReply Reply => Failure is null ? reply : throw Failure;
}
