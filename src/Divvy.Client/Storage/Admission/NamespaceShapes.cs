using Divvy.Client.Calls;
using Divvy.Client.Shapes;
using Divvy.Core.Keys;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Storage;

/// <summary>The shapes of this instance's build, and the serializers that follow from its namespace's record.
/// Thread-safe.</summary>
internal sealed class NamespaceShapes
{
    private readonly ShardStoreOptions options;
    private readonly List<Func<IEnumerable<StoredPlace>>> declarations = [];
    private readonly Lazy<BuildShapes> build;
    private readonly Lazy<ulong> buildHash;
    private volatile Admission? admission;

    public NamespaceShapes(ShardStoreOptions options)
    {
        this.options = options;
        build = new(Describe);
        buildHash = new(() => KeyHash.Of(ShapeRecord.FingerprintOf(Build)));
        CallSerializer = options.Serializer;
    }

    /// <summary>The application's serializer of calls to entities. Set it before the host starts.</summary>
    public IShardCallSerializer CallSerializer { get; set; }

    /// <summary>Reads the record again, because another instance has a later one.</summary>
    public Func<CancellationToken, Task> RefreshAsync { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Called before the first shard opens, and repeatedly afterwards, while the sessions show a process of
    /// version 0.3.0 or earlier. Set it before the host starts.</summary>
    public Action? OlderReleaseSeen { get; set; }

    /// <summary>What the build stores. Its first use describes all types.</summary>
    public ShapeSet Build => build.Value.Set;

    /// <summary>Names the build in a value whose types are not checked at the start.</summary>
    public ulong BuildHash => buildHash.Value;

    /// <summary>The last record that has admitted this instance; null: none has, or it was rejected since.</summary>
    public ShapeRecord? Record => admission is { IsRevoked: false } current ? current.Record : null;

    /// <summary>The serializer of arguments, results, events and exceptions in their stored form.</summary>
    public ShapeCodec Calls =>
        admission?.Calls ?? (field ??= new(new(CallSerializer, options.Migrations), ShapeBinding.None));

    /// <summary>Adds places. Call it before the first use of <see cref="Build"/>.</summary>
    public void Declare(Func<IEnumerable<StoredPlace>> places)
    {
        if (build.IsValueCreated)
            throw new InvalidOperationException("The shapes of the build have been described already.");
        declarations.Add(places);
    }

    /// <inheritdoc cref="BuildShapes.Declares"/>
    public bool Declares(StoredPlace place) => build.Value.Declares(place);

    /// <inheritdoc cref="BuildShapes.Find"/>
    public StoredPlace? Find(PlaceKind kind, string owner, string name = "") => build.Value.Find(kind, owner, name);

    /// <summary>Whether this build would misread what another has written in a place. False also if that build is not
    /// recorded.</summary>
    /// <param name="writer">The other's <see cref="BuildHash"/>.</param>
    /// <param name="place">The place's identifier.</param>
    public bool Misreads(ulong writer, string place)
    {
        if (writer == BuildHash || Record is not { } record)
            return false;
        var index = record.Versions.ToList().FindIndex(version => KeyHash.Of(version.Fingerprint) == writer);
        if (index < 0)
            return false;
        var versions = record.Unfold();
        return CallerCheck.FindConflicts(versions[index], record, versions).ContainsKey(place);
    }

    /// <summary>Reads the record again if another instance has stated a later revision. If that fails, the known one
    /// stays in use, which can reject a newer version's value but does not misread it.</summary>
    public async ValueTask CatchUpAsync(int revision, CancellationToken cancellationToken)
    {
        if (revision > Record?.Revision)
            await RefreshAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public ShapeApplicant ApplicantOf(long session, string instance) => new(Build, session, instance)
    {
        FindDefault = build.Value.FindDefault,
        CheckDefault = build.Value.CheckDefault,
    };

    /// <summary>Reads and writes all values by a stored record that admits this build. One call at a time.</summary>
    public void Use(ShapeRecord record)
    {
        if (admission is { } known && known.Record.Versions.Equals(record.Versions))
        {
            admission = new(record, known.Calls);
            return;
        }
        var binding = ShapeBinding.Of(Build, record, isAdmitted: true, build.Value.FindDefault);
        options.Codec = new(build.Value.Values, binding) { ChecksUnmarked = true };
        admission = new(record, new(build.Value.Calls, binding));
    }

    /// <summary>The instance is rejected, so its calls are checked like those of a client.</summary>
    public void Revoke()
    {
        if (admission is { } known)
            admission = known with { IsRevoked = true };
    }

    private BuildShapes Describe()
    {
        var places = declarations.SelectMany(declaration => declaration());
        var shapes = new BuildShapes(places, new(options.Serializer, options.Migrations), CallSerializer);
        shapes.Set.Dropped.AddRange(options.Dropped);
        shapes.Set.Accepted.AddRange(options.Accepted);
        return shapes;
    }

    private sealed record Admission(ShapeRecord Record, ShapeCodec Calls, bool IsRevoked = false);
}
