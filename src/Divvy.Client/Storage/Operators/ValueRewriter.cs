using System.IO.Enumeration;
using Divvy.Client.Calls;
using Divvy.Client.Shapes;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>Turns the JSON of stored values into the form that this build writes, for one page of
/// <c>divvy shapes rewrite</c>. It runs the application's migrations, and stores nothing.</summary>
internal sealed class ValueRewriter
{
    private readonly NamespaceShapes shapes;
    private readonly ShapeCodec values;
    private readonly ShapeCodec calls;
    private readonly HashSet<string> chosen;
    private readonly List<(string Pattern, Type Type)> named = [];

    /// <exception cref="ArgumentException">The order does not fit the build, or the rollout is not complete.
    /// </exception>
    public ValueRewriter(OperatorRewrite order, NamespaceShapes shapes, ShardStoreOptions options)
    {
        this.shapes = shapes;
        values = options.Codec;
        calls = shapes.Calls;
        if (shapes.Record?.Running.Count() > 1)
            throw new ArgumentException("several versions are running; finish the rollout first");
        chosen = Choose(ShapeIndex.Of(shapes.Build), order.Type);
        foreach (var (pattern, type) in order.Values.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            var place = shapes.Find(PlaceKind.Value, type)
                ?? throw new ArgumentException($"the build stores no ShardStore values of the type {type}");
            named.Add((pattern, place.Type!));
        }
    }

    /// <summary>The places that can have a collection with this name. A constant name precedes patterns.</summary>
    public List<StoredPlace> CollectionsOf(string owner, string name) =>
        shapes.Find(PlaceKind.Items, owner, name) is { } constant ? [constant] :
        [
            .. from place in shapes.Build.Places
               where place.Kind == PlaceKind.Items && place.HasCollection(owner, name)
               select shapes.Find(place.Kind, place.Owner, place.Name),
        ];

    /// <summary>Whether any version has declared a collection. If this one does not, it has dropped it.</summary>
    public bool WasRecorded(string owner, string name) => shapes.Record?.Versions
        .SelectMany(version => version.Changes.Places)
        .Any(place => place.Kind == PlaceKind.Items && place.HasCollection(owner, name)) == true;

    /// <summary>The classes that have a collection to rewrite.</summary>
    public IEnumerable<string> CollectionOwners => shapes.Build.Places
        .Where(place => place.Kind == PlaceKind.Items && chosen.Contains(place.Id))
        .Select(place => place.Owner).Distinct();

    /// <summary>Whether the arguments of some chosen method can need a migration.</summary>
    public bool MayRewriteArguments => shapes.Build.Places
        .Where(place => place.Kind == PlaceKind.Arguments && chosen.Contains(place.Id))
        .Any(place => ShapeIndex.Of(shapes.Build).Reach([place.Type]).Any(type => type.Formers.Count > 0));

    /// <summary>Whether a value with this name is the state of an entity.</summary>
    public bool IsState(string name) => shapes.Find(PlaceKind.State, name) is not null;

    /// <summary>Rewrites a state, an item or an event. Null: it stays as it is.</summary>
    public byte[]? Rewrite(ReadOnlySpan<byte> json, PlaceKind kind, string owner, string name = "") =>
        Find(kind, owner, name) is { Type: { } type }
            ? Rewrite(json, type, kind == PlaceKind.Events ? calls : values, lacksMarks: false)
            : null;

    /// <summary>Rewrites a value of the <see cref="ShardStore"/> whose type the order states. Null: it stays.</summary>
    public byte[]? RewriteNamed(string name, ReadOnlySpan<byte> json) =>
        named.Find(one => Matches(one.Pattern, name)).Type is { } type
            ? Rewrite(json, type, values, lacksMarks: false)
            : null;

    /// <summary>Rewrites the arguments of stored work in place, and returns whether any has changed.</summary>
    /// <exception cref="InvalidDataException">They are stored apart from it.</exception>
    public bool Rewrite(StoredCall call)
    {
        var (kind, owner, method) = call.Target;
        if (Find(kind, owner, method) is not { Members: { } parameters })
            return false;
        if (call.Message.Parts is not null)
            throw new InvalidDataException("Its arguments are stored in parts. Let it run, or drop it.");
        var invocation = call.Message.Invocation;
        var hasChanged = false;
        for (var index = 0; index < Math.Min(parameters.Count, invocation.Arguments.Count); index++)
        {
            if (parameters[index].Type is not { } type)
                continue;
            if (Rewrite(invocation.Arguments[index].Span, type, calls, invocation.LacksMarks) is { } json)
            {
                invocation.Arguments[index] = UnsafeByteOperations.UnsafeWrap(json);
                hasChanged = true;
            }

            if (invocation.FindWhole(index) is { } whole && Rewrite(whole.Span, type, calls, false) is { } rewritten)
            {
                invocation.SetWhole(index, UnsafeByteOperations.UnsafeWrap(rewritten));
                hasChanged = true;
            }
        }

        invocation.LacksMarks &= !hasChanged;
        return hasChanged;
    }

    private static bool Matches(string pattern, string name) =>
        pattern == name || FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false);

    private static HashSet<string> Choose(ShapeIndex build, string typeName)
    {
        var places = build.Places.Values.Select(place => (place.Id, Types: build.Reach([place.Type]).ToList()))
            .Where(place => typeName is "" || place.Types.Exists(type => type.Text == typeName)).ToList();
        if (places.Count == 0 && typeName is not "")
            throw new ArgumentException($"the build stores no type {typeName}");
        if (places.SelectMany(place => place.Types).FirstOrDefault(type => type.WrittenAs is not "") is { } reverted)
        {
            throw new ArgumentException(
                $"{reverted.Text} is still stored as {build[reverted.WrittenAs].Text}; first deploy its migration"
                + " without the second function");
        }

        return [.. places.Select(place => place.Id)];
    }

    /// <exception cref="Exception">The build cannot read the value.</exception>
    private static byte[]? Rewrite(ReadOnlySpan<byte> json, Type type, ShapeCodec codec, bool lacksMarks)
    {
        if (!codec.Needs(type, Translation.Read))
            return null;
        var own = codec.Translate(json, type, Translation.Read, lacksMarks);
        var stored = codec.Translate(own, type, Translation.Write);
        if (stored.SequenceEqual(json))
            return null;
        // A mark must never vouch for a value of another type.
        ((JsonCallSerializer)codec.Plain).Read(own, type);
        return codec.FindMismatch(type, own, out _) is { } mismatch
            ? throw new InvalidDataException(mismatch)
            : stored.ToArray();
    }

    private StoredPlace? Find(PlaceKind kind, string owner, string name) =>
        chosen.Contains(Place.IdOf(kind, owner, name)) ? shapes.Find(kind, owner, name) : null;
}
