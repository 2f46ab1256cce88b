using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>What a <see cref="Journal"/> recognizes a call by.</summary>
/// <param name="Hash">Of its target, method and arguments, without trailing default values.</param>
/// <param name="Sketch">Its <see cref="CallSketch"/>.</param>
/// <param name="HashedSketch">That of only the arguments which the hash covers.</param>
internal readonly record struct CallIdentity(ByteString Hash, ByteString Sketch, ByteString HashedSketch)
{
    /// <summary>Its sketch with sets and dictionaries in a fixed order, because their own can differ in each process.
    /// Empty: that is <see cref="Sketch"/>.</summary>
    public ByteString SortedSketch { get; init; } = ByteString.Empty;

    /// <summary>For a call without a sketch.</summary>
    public static CallIdentity Of(ByteString hash) => new(hash, ByteString.Empty, ByteString.Empty);
}
