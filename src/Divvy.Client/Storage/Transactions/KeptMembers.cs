using System.Buffers;
using System.Runtime.CompilerServices;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Shapes;

namespace Divvy.Client.Storage;

/// <summary>Reads and writes a value that stays in memory, such as an entity's state, and keeps the members that its
/// type does not know. See "Changing a type" in docs/guides/state.md. The calls for one holder must not overlap, except
/// for writes of a value that does not change.</summary>
internal static class KeptMembers
{
    /// <summary>Only holders whose value has unknown members are listed.</summary>
    private static readonly ConditionalWeakTable<object, MemberMerge> merges = [];

    /// <summary>Saves the lookup in a process that has never seen an unknown member.</summary>
    private static volatile bool isUsed;

    /// <summary>Reads the value that <paramref name="holder"/> keeps from now on.</summary>
    /// <exception cref="ShardStoreException">The value does not fit the type.</exception>
    public static T? Read<T>(object holder, StateKey key, StoredValue stored, ShardStoreOptions options)
    {
        Forget(holder);
        var value = ValueReader.Read<T>(key, stored, options, out var withUnknown);
        if (!withUnknown.IsEmpty)
        {
            isUsed = true;
            merges.AddOrUpdate(holder, new MemberMerge(withUnknown));
        }

        return value;
    }

    /// <summary>Serializes the holder's value, together with the unknown members of what it last read or wrote.
    /// </summary>
    /// <exception cref="ShardStoreException">It is unclear which element the members belong to.</exception>
    public static void Write<T>(object holder, IBufferWriter<byte> output, T value, ShardStoreOptions options)
    {
        if (!isUsed || FindMerge(holder, value, options) is not { } merge)
        {
            options.Codec.Write(output, value);
            return;
        }

        var written = ((JsonCallSerializer)options.Serializer).Describe(value);
        var merged = Apply(merge, written, isUpdate: false, options.Codec);
        output.Write(options.Codec.Translate(merged, typeof(T), Translation.Write));
        if (MemberMerge.Following(written, merged) is { } next)
            merges.AddOrUpdate(holder, next);
        else
            merges.Remove(holder);
    }

    /// <summary>What the objects of a holder's value would continue if it were written now. Null: nothing.</summary>
    public static MemberMerge? Preview<T>(object holder, T value, ShardStoreOptions options)
    {
        if (!isUsed || FindMerge(holder, value, options) is not { } merge)
            return null;
        try
        {
            var written = ((JsonCallSerializer)options.Serializer).Describe(value, runsQueries: false);
            return MemberMerge.Following(written, merge.Apply(written, isUpdate: false, options.Codec.HasHistory));
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidDataException)
        {
            // The value is in the middle of a change.
            return merge;
        }
    }

    /// <summary>If one holder has unknown members, the next write of another looks for objects that have moved from it.
    /// </summary>
    public static void Share(object? from, object? with)
    {
        if (isUsed && from is not null && with is not null && merges.TryGetValue(from, out _))
            merges.TryAdd(with, new MemberMerge([]));
    }

    /// <summary>The next write of a holder looks for objects that it has received with unknown members.</summary>
    public static void Expect(object holder)
    {
        isUsed = true;
        merges.TryAdd(holder, new MemberMerge([]));
    }

    /// <summary>Lets a holder continue with the value of another one.</summary>
    public static void Continue(object holder, object former)
    {
        if (isUsed && merges.TryGetValue(former, out var merge))
            merges.AddOrUpdate(holder, merge);
        else
            Forget(holder);
    }

    /// <summary>Drops the unknown members, because the holder's value is deleted. False: it had none.</summary>
    public static bool Forget(object holder) => isUsed && merges.Remove(holder);

    /// <summary>Runs a merge, and reports its failure as one of the store.</summary>
    public static byte[] Apply(MemberMerge merge, WrittenPart written, bool isUpdate, ShapeCodec codec)
    {
        try
        {
            return merge.Apply(written, isUpdate, codec.HasHistory);
        }
        catch (InvalidDataException ambiguity)
        {
            throw new ShardStoreException(ShardStoreFailure.Unreadable, ambiguity.Message, ambiguity);
        }
    }

    private static MemberMerge? FindMerge<T>(object holder, T value, ShardStoreOptions options)
    {
        if (!merges.TryGetValue(holder, out var merge) && !ObjectOrigins.WasRead(value))
            return null;
        var keepsMembers = options.Serializer is JsonCallSerializer serializer && serializer.KeepsMembersOf<T>();
        return keepsMembers && value is not null ? merge ?? new([]) : null;
    }
}
