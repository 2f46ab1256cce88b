using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Values;

/// <summary>A file that was read to its end before its import, so that an invalid or incomplete one changes nothing.
/// </summary>
internal sealed class ImportFile
{
    /// <summary>For more keys than these, reading the whole namespace is cheaper than looking up each.</summary>
    private const int MaxCollectionKeys = 100;

    private readonly Stream stream;
    private readonly string name;
    private readonly long start;
    private Sample? largest;
    private Sample? latest;

    /// <param name="stream">The content. It can seek.</param>
    /// <param name="name">What errors call the file.</param>
    /// <param name="work">Gets every value.</param>
    /// <exception cref="CommandException">The file is invalid or incomplete.</exception>
    public ImportFile(Stream stream, string name, PendingWork? work)
    {
        this.stream = stream;
        this.name = name;
        start = stream.Position;
        var reader = Rewind();
        for (; reader.Read() is { } value; Count++)
        {
            work?.Add(value.Name, value.Bytes, value.ExpiresMs);
            if (!HasExpired(value))
                Note(value, reader.Line);
        }

        IsConfirmed = reader.IsConfirmed;
        Shapes = reader.Shapes;
        var places = Shapes?.Unfold().SelectMany(version => version.Places.Values) ?? [];
        Classes = [.. places.Where(place => place.Kind == PlaceKind.State).Select(place => place.Owner)];
        MayHaveEntities |= Classes.Count > 0;
        if (Count == 0 && !IsConfirmed)
            throw new CommandException(ExitCode.Usage, $"{name} is empty, as after an export or a copy that failed");
    }

    public long Count { get; }

    /// <summary>Null: the file has no record of shapes.</summary>
    public ShapeRecord? Shapes { get; }

    /// <inheritdoc cref="ExportFrame.IsConfirmed"/>
    public bool IsConfirmed { get; }

    /// <summary>The classes of entities that its record of shapes names.</summary>
    public HashSet<string> Classes { get; }

    /// <summary>False: neither its record nor a reserved name shows an entity.</summary>
    public bool MayHaveEntities { get; private set; }

    /// <summary>The keys that have collections; null: there are many.</summary>
    public HashSet<string>? CollectionKeys { get; private set; } = [];

    /// <summary>The values that an owner would reject if it rejected any: the largest one, and a timer or message if
    /// there is one.</summary>
    public IEnumerable<Sample> Samples => new[] { largest, latest }.OfType<Sample>().Distinct();

    public static bool HasExpired(ValueView value) =>
        value.ExpiresMs != 0 && value.ExpiresMs <= DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public ValueFileReader Rewind()
    {
        stream.Position = start;
        return new(stream, name);
    }

    private void Note(ValueView value, long line)
    {
        if (value.Bytes.Length > (largest?.Value.Bytes.Length ?? 0))
            largest = new(value, line);
        // The expiry of a value that is due lies beyond that of all others.
        if (value.Bytes.Length > 0 && value.ExpiresMs > (latest?.Value.ExpiresMs ?? 0))
            latest = new(value, line);
        MayHaveEntities |= Bookkeeping.Includes(value.Name);
        if (KeyCollections.IsRootOrTrash(value.Name))
            CollectionKeys?.Add(value.Key);
        if (CollectionKeys?.Count > MaxCollectionKeys)
            CollectionKeys = null;
    }

    public sealed record Sample(ValueView Value, long Line);
}
