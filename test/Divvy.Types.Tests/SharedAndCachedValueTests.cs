using System.Collections.Immutable;

namespace Divvy.Types.Tests;

/// <summary>Members whose value belongs to the process, and not to the stored object.</summary>
public sealed class SharedAndCachedValueTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void NewMember_WhoseDefaultIsOneMutableObject_IsRejected()
    {
        cluster.Deploy<Plain>();

        cluster.Reject<WithSharedList>().Cause.ShouldContain("share one object");
        cluster.Reject<WithSharedPart>().Cause.ShouldContain("share one object");
        cluster.Deploy<WithSharedConstants>();
    }

    [Fact]
    public void HashCode_WithAFlag_IsNotRead() => CheckHash<Flagged>(new("x"), """ "#hash":7,"#hasHash":true """);

    [Fact]
    public void HashCode_FromAHelper_IsNotRead() => CheckHash<Helped>(new("x"), """ "#hash":7 """);

    [Fact]
    public void HashCode_FromTheConstructor_IsNotRead() => CheckHash<Eager>(new("x"), """ "#hash":7 """);

    private void CheckHash<T>(T element, string cache)
    {
        var version = cluster.Deploy<HashSet<T>>();

        var read = version.Read($$"""[{"code":"x",{{cache}}}]""");

        read.Contains(element).ShouldBeTrue();
        version.Read(version.Write(read)).Contains(element).ShouldBeTrue();
    }

    public class Plain
    {
        public int Count { get; set; }
    }

    public sealed class WithSharedList : Plain
    {
        private static readonly List<string> Empty = [];

        public List<string> Tags { get; set; } = Empty;
    }

    public sealed class WithSharedPart : Plain
    {
        private static readonly Wrapper Usual = new(new());

        public Wrapper Part { get; set; } = Usual;
    }

    public sealed class WithSharedConstants : Plain
    {
        private static readonly Label Usual = new("usual");

        public Label Label { get; set; } = Usual;

        public ImmutableList<int> Numbers { get; set; } = [];

        public IReadOnlyList<string> Names { get; set; } = [];
    }

    public sealed record Wrapper(Plain Inner);

    public sealed record Label(string Text);

    public sealed class Flagged(string code)
    {
        private int hash;
        private bool hasHash;

        public string Code { get; } = code;

        public override bool Equals(object? obj) => obj is Flagged other && other.Code == Code;

        public override int GetHashCode()
        {
            if (!hasHash)
                hash = Code.GetHashCode(StringComparison.Ordinal);
            hasHash = true;
            return hash;
        }
    }

    public sealed class Helped(string code)
    {
        private int? hash;

        public string Code { get; } = code;

        private int Hash => hash ??= Code.GetHashCode(StringComparison.Ordinal);

        public override bool Equals(object? obj) => obj is Helped other && other.Code == Code;

        public override int GetHashCode() => Hash;
    }

    public sealed class Eager(string code)
    {
        private readonly int hash = code.GetHashCode(StringComparison.Ordinal);

        public string Code { get; } = code;

        public override bool Equals(object? obj) => obj is Eager other && other.Code == Code;

        public override int GetHashCode() => hash;
    }
}
