using System.Buffers.Binary;
using System.Collections.Immutable;
using System.IO.Compression;
using Google.Protobuf;

namespace Divvy.StorageFormats.Shapes;

internal sealed partial class ShapeRecord
{
    /// <summary>The limit of <see cref="Pack"/>, so that a record fits into one write and one reply.</summary>
    public const int MaxPackedBytes = 512 * 1024;

    private const int MaxBytes = 64 << 20;

    /// <summary>The versions that admitted sessions run, in order.</summary>
    public IEnumerable<int> Running => Sessions.Select(session => session.Version).Distinct().Order();

    public static string FingerprintOf(ShapeSet set) => Convert.ToHexStringLower(ValueNames.Digest(set.ToByteArray()));

    /// <summary>The fingerprint that the same code has with version 0.4.0, which has described less of it.</summary>
    public static string ReleasedFingerprintOf(ShapeSet set)
    {
        var released = set.Clone();
        released.WritesMarks = false;
        foreach (var place in released.Places)
        {
            place.LongKeys = 0;
            place.EmptiesMember = false;
        }

        foreach (var type in released.Types_)
        {
            (type.WrittenBy, type.HasExtensionData) = ("", false);
            type.Rules.Clear();
            foreach (var member in type.Members.Concat(type.Derived))
            {
                (member.WrittenBy, member.IsExact) = ("", false);
                member.Rules.Clear();
            }
        }

        return FingerprintOf(released);
    }

    /// <summary>Reads what <see cref="Pack"/> has written. No bytes are an empty record.</summary>
    /// <exception cref="InvalidDataException">The bytes are damaged.</exception>
    public static ShapeRecord Unpack(ReadOnlySpan<byte> packed)
    {
        if (packed.IsEmpty)
            return new();
        var length = packed.Length > sizeof(int) ? BinaryPrimitives.ReadInt32LittleEndian(packed) : -1;
        var bytes = new byte[length is >= 0 and <= MaxBytes ? length : 0];
        try
        {
            if (length == bytes.Length && BrotliDecoder.TryDecompress(packed[sizeof(int)..], bytes, out var written)
                && written == length && Parser.ParseFrom(bytes) is var record && record.IsWhole())
                return record;
        }
        catch (InvalidProtocolBufferException)
        {
            // It is reported like any other damage.
        }
        throw new InvalidDataException("The record of the stored shapes is damaged.");
    }

    /// <summary>Its length in four bytes, and then itself with Brotli compression.</summary>
    public byte[] Pack()
    {
        var bytes = this.ToByteArray();
        var packed = new byte[sizeof(int) + BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
        BinaryPrimitives.WriteInt32LittleEndian(packed, bytes.Length);
        BrotliEncoder.TryCompress(bytes, packed.AsSpan(sizeof(int)), out var written, quality: 4, window: 22);
        return packed[..(sizeof(int) + written)];
    }

    /// <summary>A version, the one that it has replaced, and so on.</summary>
    public IEnumerable<int> LineageOf(int version)
    {
        for (long index = version; index >= 0; index -= 1L + Versions[(int)index].RolledBack)
            yield return (int)index;
    }

    /// <summary>The complete shapes of each version.</summary>
    public List<ShapeIndex> Unfold()
    {
        List<ShapeIndex> all = [];
        var places = ImmutableDictionary<string, Place>.Empty;
        var types = ImmutableDictionary<string, TypeShape>.Empty;
        foreach (var version in Versions)
        {
            places = places.RemoveRange(version.RemovedPlaces)
                .SetItems(version.Changes.Places.Select(place => KeyValuePair.Create(place.Id, place)));
            types = types.SetItems(version.Changes.Types_.Select(type => KeyValuePair.Create(type.Name, type)));
            all.Add(new(places, types) { HasRules = version.HasRules });
        }
        return all;
    }

    /// <summary>Adds a version, as its difference from the last one.</summary>
    public void Append(string fingerprint, ShapeSet set, ShapeIndex? last)
    {
        var changes = new ShapeSet
        {
            Places = { set.Places.Where(place => !place.Equals(last?.Places.GetValueOrDefault(place.Id))) },
            Types_ = { set.Types_.Where(type => !type.Equals(last?.Types.GetValueOrDefault(type.Name))) },
            Dropped = { set.Dropped },
            Accepted = { set.Accepted },
        };
        var removed = last?.Places.Keys.Except(set.Places.Select(place => place.Id)).Order(StringComparer.Ordinal);
        Versions.Add(new ShapeVersion { Fingerprint = fingerprint, Changes = changes, HasRules = true });
        Versions[^1].RemovedPlaces.AddRange(removed ?? Enumerable.Empty<string>());
    }

    /// <summary>Whether every type and version that it refers to exists.</summary>
    public bool IsWhole()
    {
        HashSet<string> names = [];
        foreach (var changes in Versions.Select(version => version.Changes))
        {
            if (changes is null)
                return false;
            names.UnionWith(changes.Types_.Select(type => type.Name));
            var roots = changes.Places.Select(place => place.Type).Where(name => name is not "");
            if (!roots.Concat(changes.Types_.SelectMany(NeededBy)).All(names.Contains))
                return false;
        }
        var indexes = Running.Concat(Versions.SelectMany(version => version.RestrictedTo));
        return indexes.All(index => index >= 0 && index < Versions.Count);
    }

    private static IEnumerable<string> NeededBy(TypeShape type) =>
        ShapeSetValidator.RequiredBy(type).Concat(type.Parts).Append(type.WrittenAs is "" ? type.Name : type.WrittenAs);
}
