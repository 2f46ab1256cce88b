using System.Buffers;
using System.Buffers.Binary;

namespace Divvy.Consensus.Packing;

/// <summary>Compresses a few hundred bytes by referring to samples of similar ones. The result never leaves the
/// process's memory. Immutable.</summary>
/// <remarks>It is a sequence of tokens. The two highest bits of a token's first byte are its type, and the others are
/// its length minus one. A literal is followed by its bytes, a run of lowercase hexadecimal digits by one byte for each
/// pair, and a match by its offset in the samples.</remarks>
internal sealed class SampleCodec
{
    private const int Literal = 0x00;
    private const int Digits = 0x40;
    private const int Match = 0x80;
    private const int MaxRun = 0x40;
    private const int MinMatch = 5;
    private const int MinDigits = 8;
    private const int SlotBits = 13;

    /// <summary>How many places in the samples are compared for one match.</summary>
    private const int MaxCandidates = 3;

    private static readonly SearchValues<byte> hexadecimal = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>For the hash of four bytes, one more than their last offset in the samples.</summary>
    private readonly ushort[] lastPlaces = new ushort[1 << SlotBits];

    /// <summary>For each offset, the same of the previous place with its hash.</summary>
    private readonly ushort[] earlierPlaces;

    /// <param name="samples">Less than 64 KiB.</param>
    public SampleCodec(byte[] samples)
    {
        Samples = samples;
        earlierPlaces = new ushort[samples.Length];
        for (var offset = 0; offset + MinMatch <= samples.Length; offset++)
        {
            ref var last = ref lastPlaces[SlotOf(samples.AsSpan(offset))];
            earlierPlaces[offset] = last;
            last = checked((ushort)(offset + 1));
        }
    }

    public byte[] Samples { get; }

    /// <summary>The most that an input can grow to.</summary>
    public static int MaxSizeOf(int inputBytes) => inputBytes + (inputBytes / MaxRun) + 1;

    /// <summary>Reverses <see cref="Compress"/>, and returns the number of bytes written.</summary>
    public static int Expand(ReadOnlySpan<byte> tokens, ReadOnlySpan<byte> samples, Span<byte> output)
    {
        var written = 0;
        while (!tokens.IsEmpty)
        {
            var type = tokens[0] & ~(MaxRun - 1);
            var length = tokens[0] - type + 1;
            var data = tokens.Slice(1, type == Match ? sizeof(ushort) : length);
            if (type == Match)
                samples.Slice(BinaryPrimitives.ReadUInt16LittleEndian(data), length).CopyTo(output[written..]);
            else if (type == Digits)
                Convert.TryToHexStringLower(data, output[written..], out length);
            else
                data.CopyTo(output[written..]);
            written += length;
            tokens = tokens[(1 + data.Length)..];
        }

        return written;
    }

    /// <summary>Returns the number of bytes written.</summary>
    public int Compress(ReadOnlySpan<byte> input, Span<byte> output)
    {
        var written = 0;
        var literal = -1;
        while (!input.IsEmpty)
        {
            var ahead = input[..Math.Min(input.Length, MaxRun)];
            var (offset, matched) = FindMatch(ahead);
            var digits = CountDigits(ahead);
            if (matched >= MinMatch && 2 * matched >= digits)
            {
                output[written] = (byte)(Match + matched - 1);
                BinaryPrimitives.WriteUInt16LittleEndian(output[(written + 1)..], (ushort)offset);
                written += 1 + sizeof(ushort);
                input = input[matched..];
                literal = -1;
                continue;
            }

            if (digits >= MinDigits)
            {
                Convert.FromHexString(input[..digits], output[(written + 1)..], out _, out var pairs);
                output[written] = (byte)(Digits + pairs - 1);
                written += 1 + pairs;
                input = input[digits..];
                literal = -1;
                continue;
            }

            if (literal < 0 || written - literal > MaxRun)
                literal = written++;
            output[literal] = (byte)(Literal + written - literal - 1);
            output[written++] = input[0];
            input = input[1..];
        }

        return written;
    }

    private static int SlotOf(ReadOnlySpan<byte> bytes) =>
        (int)(unchecked(BinaryPrimitives.ReadUInt32LittleEndian(bytes) * 2654435761) >> (32 - SlotBits));

    /// <summary>How many digits the bytes begin with, in whole pairs.</summary>
    private static int CountDigits(ReadOnlySpan<byte> bytes)
    {
        if (!char.IsAsciiHexDigitLower((char)bytes[0]))
            return 0;
        var end = bytes.IndexOfAnyExcept(hexadecimal);
        return (end < 0 ? bytes.Length : end) & ~1;
    }

    private (int Offset, int Length) FindMatch(ReadOnlySpan<byte> bytes)
    {
        (int Offset, int Length) best = default;
        int place = bytes.Length < MinMatch ? 0 : lastPlaces[SlotOf(bytes)];
        for (var tries = 0; place > 0 && tries < MaxCandidates && best.Length < bytes.Length; tries++)
        {
            var length = bytes.CommonPrefixLength(Samples.AsSpan(place - 1));
            if (length > best.Length)
                best = (place - 1, length);
            place = earlierPlaces[place - 1];
        }

        return best;
    }
}
