namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>A read or a write, as the mix says. Writes are numbered by themselves, so they reach every key.</summary>
internal sealed class MixedMessage(ReadWriteMix mix, byte[] read, IRequestMessage write) : IRequestMessage
{
    public ReadOnlySpan<byte> For(long index) => mix.IsRead(index) ? read : write.For(mix.WritesBefore(index));
}
