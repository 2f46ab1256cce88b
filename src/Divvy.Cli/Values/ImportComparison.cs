using System.Buffers.Binary;
using System.Text;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Cli.Values;

/// <summary>Compares the stored values with those of a file, entity by entity (D10 in docs/design/history.md). It
/// takes all stored values first, and keeps only digests of them. Pure.</summary>
/// <param name="knownClasses">Names of entities' classes. Values with reserved names show further ones.</param>
internal sealed class ImportComparison(IEnumerable<string> knownClasses)
{
    /// <summary>The class of the values that belong to no entity.</summary>
    private const string NoClass = "";

    private readonly HashSet<string> classes = [.. knownClasses];
    private readonly Dictionary<UInt128, StoredEntity> entities = [];
    private readonly Dictionary<UInt128, UInt128> unmatched = [];
    private readonly HashSet<UInt128> overwritten = [];
    private readonly Dictionary<UInt128, StoredEntity> trees = [];

    /// <summary>The epochs of the stored partitions that have delivered a record, until the file has them.</summary>
    private readonly Dictionary<string, long> epochs = [];

    /// <summary>How many states the file has of entities of which nothing is stored.</summary>
    private int revivedStates;

    /// <summary>Whether more than the timers of jobs is in both. Otherwise the file is separate data, and its entities
    /// have never been here.</summary>
    private bool sharesContent;

    /// <summary>Whether the file has an entity of which something is stored.</summary>
    public bool Overlaps => entities.Values.Any(entity => entity.IsInFile && IsEntity(entity));

    /// <summary>Whether a source has delivered records here under another epoch than the file's.</summary>
    public bool HasReadOnItsOwn { get; private set; }

    /// <summary>How many entities have a history that the file lacks: they have changed since, or have ended something
    /// that the file brings back.</summary>
    public int CountTakenBack() => (sharesContent ? revivedStates : 0)
        + entities.Values.Count(one => one.IsInFile && (one.Facts > 0 || one.GetsValuesBack) && IsEntity(one));

    /// <summary>How many stored entities, records of requests and used checkpoints the file lacks. Each value counts
    /// as an entity, because it can be the state of a class that is newer than the file.</summary>
    public int CountOthers() =>
        epochs.Count + entities.Values.Count(one => one.Facts > 0 && (one.Class is NoClass || !one.IsInFile));

    public void AddStored(ValueView value)
    {
        var entityId = EntityOf(value, out var name);
        var entity = entities.GetValueOrDefault(entityId) ?? new(name);
        entities[entityId] = entity;
        if (unmatched.TryAdd(Digest(value.Key, value.Name), Digest(value.Bytes)) && IsFact(value))
            entity.Facts++;
        if (KeyCollections.TreeOf(value) is { } tree)
            trees[Digest(value.Key, tree)] = entity;
        if (CheckpointOf(value) is { Newest: not null } checkpoint)
            epochs[value.Key] = checkpoint.Epoch;
    }

    public void AddImported(ValueView value)
    {
        if (CheckpointOf(value) is { } checkpoint && epochs.Remove(value.Key, out var epoch))
            HasReadOnItsOwn |= epoch != checkpoint.Epoch;
        if (entities.GetValueOrDefault(EntityOf(value, out _)) is not { } entity)
        {
            revivedStates += value.Name is not NoClass && classes.Contains(value.Name) ? 1 : 0;
            return;
        }

        entity.IsInFile = true;
        sharesContent |= IsEntity(entity) && !IsOfTheCluster(value);
        var id = Digest(value.Key, value.Name);
        if (!unmatched.Remove(id, out var content))
        {
            // A timer that is gone has fired or was cancelled.
            entity.GetsValuesBack |= IsFact(value) || ValueKinds.Of(value.Name) is ValueKind.Timer;
            return;
        }

        overwritten.Add(id);
        if (content == Digest(value.Bytes) && IsFact(value))
            entity.Facts--;
    }

    /// <summary>Whether a stored value belongs to what the import replaces, and the file lacks it.</summary>
    public bool IsLeftover(ValueView stored, bool replacesAll)
    {
        if (overwritten.Contains(Digest(stored.Key, stored.Name)) || IsOfTheCluster(stored))
            return false;
        var owner = Bookkeeping.IsPage(stored.Name)
            ? trees.GetValueOrDefault(Digest(stored.Key, ValueNames.TreeOf(stored.Name)))
            : entities.GetValueOrDefault(EntityOf(stored, out _));
        return replacesAll || (owner is { IsInFile: true } && IsEntity(owner));
    }

    public static bool IsEventCounter(string name) =>
        ValueNames.Parse(name) is (_, ValueKind.Last, ValueNames.LastEvent);

    /// <summary>Whether others can depend on a value. The rest changes while an entity is not used, or is covered by
    /// the value that refers to it.</summary>
    private static bool IsFact(ValueView value) => ValueNames.Parse(value.Name) switch
    {
        null => true,
        (NoClass, var kind, _) => kind is ValueKind.Request,
        (_, ValueKind.Timer, _) => !IsOfTheCluster(value),
        var (_, kind, _) => !IsEventCounter(value.Name) && kind is not
            (ValueKind.Change or ValueKind.Idle or ValueKind.Slot or ValueKind.Reply or ValueKind.Draft),
    };

    /// <summary>What a projection's target has, and what the running build declares, is no content of an entity.
    /// </summary>
    private static bool IsOfTheCluster(ValueView value)
    {
        var kind = ValueKinds.Of(value.Name);
        try
        {
            return kind is ValueKind.Fill or ValueKind.Change
                || (kind is ValueKind.Timer && StoredTimer.Parser.ParseFrom(value.Bytes).IsJob);
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    private static SourceCheckpoint? CheckpointOf(ValueView value)
    {
        try
        {
            return value.Name == SourceCheckpoint.Name ? SourceCheckpoint.Parser.ParseFrom(value.Bytes) : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static UInt128 Digest(string key, string name) =>
        Digest(Encoding.UTF8.GetBytes($"{key.Length}:{key}{name}"));

    private static UInt128 Digest(byte[] bytes) => BinaryPrimitives.ReadUInt128LittleEndian(ValueNames.Digest(bytes));

    private bool IsEntity(StoredEntity entity) => entity.Class is not NoClass && classes.Contains(entity.Class);

    /// <summary>A state has the name of its class, so any value of the application may turn out to be one.</summary>
    private UInt128 EntityOf(ValueView value, out string name)
    {
        var reserved = ValueNames.Parse(value.Name);
        name = reserved?.Type ?? value.Name;
        if (reserved is not null)
            classes.Add(name);
        if (classes.TryGetValue(name, out var shared))
            name = shared;
        // Only a reserved name without a class gets the empty name, and not the key's unnamed value.
        name = reserved is null && name is NoClass ? Bookkeeping.Prefix : name;
        return Digest(value.Key, name);
    }

    private sealed class StoredEntity(string name)
    {
        public string Class => name;

        public bool IsInFile { get; set; }

        /// <summary>The file has a fact or a timer of it that is not stored.</summary>
        public bool GetsValuesBack { get; set; }

        /// <summary>How many of its stored facts the file lacks, or has with another content.</summary>
        public int Facts { get; set; }
    }
}
