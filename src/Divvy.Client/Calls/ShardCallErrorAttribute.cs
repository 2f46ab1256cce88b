using System.Buffers;
using Divvy.Client.Calls.Json;

namespace Divvy.Client.Calls;

/// <summary>The base of <see cref="ShardCallErrorAttribute{TError}"/>.</summary>
public abstract class ShardCallErrorAttribute : Attribute
{
    private protected ShardCallErrorAttribute()
    {
    }

    internal abstract string Name { get; }

    /// <summary>False if the exception carries no error of this type.</summary>
    internal abstract bool TryWrite(Exception failure, IShardCallSerializer serializer, IBufferWriter<byte> output);

    internal abstract ShardCallException Read(
        ReadOnlySpan<byte> error, IShardCallSerializer serializer, string message);
}

/// <summary>Declares, on a request type, an error that its handler may throw as a
/// <see cref="ShardCallException{TError}"/>. The caller catches an exception of the same type.</summary>
/// <typeparam name="TError">Serialized like a reply, and identified by its name without the namespace.</typeparam>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Interface, AllowMultiple = true,
    Inherited = false)]
public sealed class ShardCallErrorAttribute<TError> : ShardCallErrorAttribute
{
    internal override string Name { get; } = CallContract.Checked(TypeNames.Of(typeof(TError)));

    internal override bool TryWrite(Exception failure, IShardCallSerializer serializer, IBufferWriter<byte> output)
    {
        if (failure is not ShardCallException<TError> declared)
            return false;
        serializer.Write(output, declared.Error);
        return true;
    }

    internal override ShardCallException Read(
        ReadOnlySpan<byte> error, IShardCallSerializer serializer, string message) =>
        new ShardCallException<TError>(serializer.Read<TError>(error), message);
}
