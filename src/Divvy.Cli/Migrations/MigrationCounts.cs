using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Cli.Migrations;

/// <summary>Counts the stored values that need the migrations of one version, in any order of the values. Pure.
/// </summary>
internal sealed class MigrationCounts
{
    private readonly ShapeIndex shapes;
    private readonly StoredForms forms;
    private readonly Dictionary<string, Place> places;
    private readonly List<Place> collections;

    /// <summary>The tree is empty, except for the pages of a collection. A page does not name its collection, so it is
    /// counted for each, and the root decides which tally applies.</summary>
    private readonly Dictionary<(string Place, string Tree), MigrationTally> tallies = [];
    private readonly HashSet<(string Place, string Tree)> roots = [];
    private long bundledMessages;

    public MigrationCounts(ShapeIndex shapes, StoredForms forms)
    {
        this.shapes = shapes;
        this.forms = forms;
        places = shapes.Places.Where(place => MigrationsOf(place.Value).Any()).ToDictionary();
        collections = [.. places.Values.Where(place => place.Kind == PlaceKind.Items)];
    }

    /// <summary>The places whose types have a migration, at any depth.</summary>
    public IReadOnlyCollection<Place> Places => places.Values;

    public IEnumerable<RecordedMigration> MigrationsOf(Place place) =>
        RecordedMigration.Into(shapes.Reach([place.Type]));

    /// <summary>The values that need a migration, and those that may. Null: the stored values do not show it.</summary>
    public (long Needing, long Uninspected)? Of(Place place, RecordedMigration migration)
    {
        if (place.Kind is PlaceKind.Key or PlaceKind.Result or PlaceKind.Exception or PlaceKind.Value)
            return null;
        var id = place.Id;
        var own = tallies.Where(one => one.Key.Place == id && (one.Key.Tree is "" || roots.Contains(one.Key)))
            .Select(one => one.Value).ToList();
        var bundled = place.Kind == PlaceKind.Arguments ? bundledMessages : 0;
        return (own.Sum(tally => tally.Of(migration)), own.Sum(tally => tally.Uninspected) + bundled);
    }

    public void Add(string name, byte[] bytes)
    {
        try
        {
            if (Bookkeeping.IsPage(name))
                AddPage(ValueNames.TreeOf(name), ItemPage.Parser.ParseFrom(bytes));
            else if (ValueNames.Parse(name) is var (type, kind, rest))
                AddOfEntity(type, kind, rest, bytes);
            else
                AddValue(Find(PlaceKind.State, name), bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            // No version can read it.
        }
    }

    private void AddOfEntity(string type, ValueKind kind, string rest, byte[] bytes)
    {
        switch (kind)
        {
            case ValueKind.Draft:
                AddValue(Find(PlaceKind.State, type), bytes);
                break;
            case ValueKind.Event:
                AddValue(Find(PlaceKind.Events, type), bytes);
                break;
            case ValueKind.Items:
                foreach (var place in collections.Where(place => place.HasCollection(type, rest)))
                    AddRoot(place, CollectionRoot.Parser.ParseFrom(bytes));
                break;
            case ValueKind.Bundle when rest is "":
                bundledMessages += BundleQueue.Parser.ParseFrom(bytes).Count;
                break;
            case var _ when StoredCall.Read(type, kind, bytes) is { } call:
                AddCall(call);
                break;
        }
    }

    private void AddRoot(Place place, CollectionRoot root)
    {
        var top = root.Page ?? new();
        AddItems(place, tree: "", top);
        if (top.Children.Count > 0)
            roots.Add((place.Id, ValueNames.TreeOf(ValueNames.Page(root.Tree, 0))));
    }

    private void AddPage(string tree, ItemPage page) => collections.ForEach(place => AddItems(place, tree, page));

    private void AddItems(Place place, string tree, ItemPage page)
    {
        foreach (var item in page.Values)
            AddValue(place, item.Memory, tree);
    }

    private void AddCall(StoredCall call)
    {
        var (kind, owner, method) = call.Target;
        if (Find(kind, owner, method) is not { } place)
            return;
        if (call.Message.Parts is not null)
        {
            TallyOf(place).Uninspected++;
            return;
        }
        var needs = new MigrationNeeds(shapes, call.Message.Invocation.LacksMarks ? StoredForms.None : forms);
        foreach (var (argument, parameter) in call.Message.Invocation.Arguments.Zip(shapes[place.Type].Members))
        {
            // The failure that a handler gets has no shape, and need not be JSON.
            if (RecordedMigration.Into(shapes.Reach([parameter.Type])).Any())
                needs.Add(argument.Memory, parameter.Type);
        }
        TallyOf(place).Add(needs);
    }

    private void AddValue(Place? place, ReadOnlyMemory<byte> json, string tree = "")
    {
        if (place is null)
            return;
        var needs = new MigrationNeeds(shapes, forms);
        needs.Add(json, place.Type);
        TallyOf(place, tree).Add(needs);
    }

    private Place? Find(PlaceKind kind, string owner, string name = "") =>
        places.GetValueOrDefault(Place.IdOf(kind, owner, name));

    private MigrationTally TallyOf(Place place, string tree = "")
    {
        if (!tallies.TryGetValue((place.Id, tree), out var tally))
        {
            tally = new();
            tallies.Add((place.Id, tree), tally);
        }
        return tally;
    }
}
