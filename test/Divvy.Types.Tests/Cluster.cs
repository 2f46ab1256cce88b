using System.Buffers;
using System.Text;
using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Types.Tests;

/// <summary>A record of shapes, and the versions of one state that are deployed on it.</summary>
internal sealed class Cluster
{
    private readonly List<(long Session, NamespaceShapes Shapes)> running = [];
    private readonly Dictionary<string, string> released = [];
    private long sessions;

    public ShapeRecord Record { get; private set; } = new();

    /// <summary>Stops all versions, and starts one.</summary>
    public Version<T> Deploy<T>(Action<ShardStoreOptions>? declare = null)
    {
        running.Clear();
        return Join<T>(declare);
    }

    /// <summary>Starts a version beside the others.</summary>
    public Version<T> Join<T>(Action<ShardStoreOptions>? declare = null)
    {
        var version = new Version<T>(declare);
        var verdict = Decide(version.Shapes);
        ShapeChange.Describe(verdict.Changes).ShouldBeEmpty();
        Record = ShapeRecord.Unpack(verdict.Record.Pack());
        released[ShapeRecord.FingerprintOf(version.Shapes.Build)] = ShapeRecord.ReleasedFingerprintOf(version.Shapes.Build);
        running.Add((sessions, version.Shapes));
        running.ForEach(one => one.Shapes.Use(Record));
        return version;
    }

    /// <summary>Why a version is rejected after all others have stopped.</summary>
    public ShapeChange Reject<T>(Action<ShardStoreOptions>? declare = null)
    {
        running.Clear();
        return Decide(new Version<T>(declare).Shapes).Changes.Take(1).ShouldHaveSingleItem();
    }

    /// <summary>Why a version is rejected while the others run.</summary>
    public ShapeChange RejectBeside<T>(Action<ShardStoreOptions>? declare = null) => Decide(new Version<T>(declare).Shapes).Changes.ShouldHaveSingleItem();

    /// <summary>Makes the record that of version 0.4.0, which knew no marks and rules.</summary>
    public void AsReleased()
    {
        foreach (var version in Record.Versions)
        {
            version.Fingerprint = released[version.Fingerprint];
            version.HasRules = false;
            foreach (var type in version.Changes.Types_)
            {
                (type.Mark, type.WrittenBy) = (0, "");
                type.Rules.Clear();
                type.Members.ToList().ForEach(member => member.WrittenBy = "");
                type.Members.ToList().ForEach(member => member.Rules.Clear());
            }
        }

        Record.Sessions.ToList().ForEach(session => session.WritesMarks = false);
    }

    private ShapeVerdict Decide(NamespaceShapes shapes) =>
        ShapeAdmission.Decide(Record, shapes.ApplicantOf(++sessions, "") with { LiveSessions = running.ConvertAll(one => one.Session) });

    internal sealed class Version<T>
    {
        private readonly ShardStoreOptions options = new();

        public Version(Action<ShardStoreOptions>? declare)
        {
            declare?.Invoke(options);
            Shapes = new(options);
            Shapes.Declare(() => [new(PlaceKind.State, "Order") { Type = typeof(T) }]);
        }

        public NamespaceShapes Shapes { get; }

        public string Write(T value) => Write<T>(value, new());

        public string Write<TValue>(TValue value, object holder)
        {
            var output = new ArrayBufferWriter<byte>();
            KeptMembers.Write(holder, output, value, options);
            return Encoding.UTF8.GetString(output.WrittenSpan);
        }

        public T Read(string json, object? holder = null) => KeptMembers.Read<T>(holder ?? new(), "key", new(Encoding.UTF8.GetBytes(json), 0), options)!;

        public string Fail(string json) => Should.Throw<ShardStoreException>(() => Read(json)).Message;

        public string Rewrite(string json)
        {
            var holder = new object();
            return Write(Read(json, holder), holder);
        }

        public T ReadFromReleasedCaller(string json) =>
            options.Serializer.Read<T>(options.Codec.Translate(Encoding.UTF8.GetBytes(json), typeof(T), Translation.ReadArgument, lacksMarks: true));
    }
}
