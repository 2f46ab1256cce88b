using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Client.Storage;

namespace Divvy.Node.Tests.Storage;

/// <summary>A newer version has written the member "x", which the types here do not know.</summary>
public sealed partial class UnknownMemberTests : IAsyncLifetime
{
    private const string TwoLines = "[{'sku':'a','count':1,'x':'A'},{'sku':'b','count':1,'x':'B'}]";

    private readonly StoreBench bench = new();
    private ShardStore store = null!;

    public async Task InitializeAsync() => store = await bench.OwnAsync(1);

    public Task DisposeAsync() => bench.DisposeAsync().AsTask();

    [Fact]
    public async Task Update_AtAnyDepth_KeepsThem()
    {
        await StoreAsync("{'main':{'count':1,'x':0},'list':[{'count':2,'x':[2]}],'map':{'k':{'count':3,'x':{'y':3}}},'x':null}");

        await store.UpdateAsync<Box>("k", box =>
        {
            box!.Main.Count += 10;
            box.List.Insert(0, new Item());
            box.Map["k"].Count += 10;
            return box;
        });

        StoredShouldBe(
            "{'main':{'count':11,'x':0},'list':[{'count':0},{'count':2,'x':[2]}],'map':{'k':{'count':13,'x':{'y':3}}},'x':null}");
    }

    [Fact]
    public async Task Update_ThatMovesAndReplacesObjects_LetsThemFollowTheirObjects()
    {
        await StoreAsync("{'main':{'count':1,'x':1},'list':[{'count':2,'x':2}],'map':{'k':{'count':3,'x':3}}}");

        await store.UpdateAsync<Box>("k", box => new Box
        {
            Main = new Item { Count = 7 },
            List = [box!.Map["k"], box.Main],
            Map = { ["k"] = new Item { Count = 8 }, ["other"] = box.List[0] },
        });

        StoredShouldBe("{'main':{'count':7},'list':[{'count':3,'x':3},{'count':1,'x':1}],'map':{'k':{'count':8},'other':{'count':2,'x':2}}}");
    }

    [Fact]
    public async Task Update_ThatMovesStructs_LetsThemFollowTheirContent()
    {
        await StoreAsync("{'left':{'a':1,'b':1,'x':1},'right':{'a':2,'b':2,'x':2},'past':[]}");

        await store.UpdateAsync<Beds<Point?>>("k", beds => new(null, beds!.Right, [beds.Left]));

        StoredShouldBe("{'left':null,'right':{'a':2,'b':2,'x':2},'past':[{'a':1,'b':1,'x':1}]}");
    }

    [Fact]
    public async Task Update_ThatMayMoveStructsOrChangeThemInPlace_IsRejected()
    {
        const string Stored = "{'left':{'a':1,'b':1,'x':1},'right':{'a':2,'b':2,'x':2},'past':[]}";
        await StoreAsync(Stored);

        var failure = await Should.ThrowAsync<ShardStoreException>(
            async () => await store.UpdateAsync<Beds<Point>>("k", beds => new(beds!.Right, new(3, 3), [beds.Left])));

        failure.Failure.ShouldBe(ShardStoreFailure.Unreadable);
        StoredShouldBe(Stored);
    }

    [Fact]
    public async Task Update_ThatMovesChangedCopies_LetsThemFollowTheirIdentifiers()
    {
        await StoreAsync("{'left':{'number':1,'count':0,'x':1},'right':{'number':2,'count':0,'x':2},'past':[]}");

        await store.UpdateAsync<Beds<Seat>>("k", beds => new(beds!.Right with { Count = 1 }, new(3, 0), [beds.Left with { Count = 1 }]));

        StoredShouldBe("{'left':{'number':2,'count':1,'x':2},'right':{'number':3,'count':0},'past':[{'number':1,'count':1,'x':1}]}");
    }

    [Fact]
    public async Task Set_AfterGet_KeepsThemForAnObjectAndForACopyOfARecord()
    {
        await StoreAsync("{'count':1,'x':'A'}");

        var item = store.Get<Item>("k")!;
        item.Count++;
        await store.SetAsync("k", item);
        var tally = await store.GetAsync<Tally>("k");
        await store.SetAsync("k", tally! with { Count = tally.Count + 1 });
        await store.UpdateAsync<Item>("k", old => new Item { Count = old!.Count + 1 });

        StoredShouldBe("{'count':4,'x':'A'}");
    }

    [Fact]
    public async Task Set_OfAReplacement_DropsThem()
    {
        await StoreAsync("{'count':1,'x':'A'}");
        await store.SetAsync("k", new Item { Count = 2 });
        StoredShouldBe("{'count':2}");

        await StoreAsync("{'sku':'a','count':1,'x':'A'}");
        await store.TransactAsync("k", transaction =>
        {
            var old = transaction.Get<Line>("k")!;
            transaction.Delete("k");
            transaction.Set("k", old with { Count = 3 });
            return true;
        });
        StoredShouldBe("{'sku':'a','count':3}");

        await StoreAsync("{'count':1,'x':'A'}");
        await store.DeleteAsync("k");
        await store.SetAsync("k", new Tally(4));
        StoredShouldBe("{'count':4}");
    }

    [Fact]
    public async Task Transact_ThatMovesAnElementToAnotherValue_MovesThem()
    {
        await StoreAsync(TwoLines);

        await store.TransactAsync("k", transaction =>
        {
            var lines = transaction.Get<Line[]>("k")!;
            transaction.Set(new("k", "saved"), new[] { lines[0] with { Count = 0 } });
            transaction.Set("k", lines[1..]);
            return true;
        });

        StoredShouldBe("[{'sku':'b','count':1,'x':'B'}]");
        StoredShouldBe("[{'sku':'a','count':0,'x':'A'}]", name: "saved");
    }

    [Fact]
    public async Task Transact_ThatTakesOneMemberFromAnotherValue_TakesNoUnknownOnes()
    {
        await StoreAsync("{'sku':'a','count':1,'x':'A'}");
        await store.SetAsync(new("k", "other"), JsonElement.Parse("""{"sku":"b","count":1,"x":"B"}"""));

        await store.TransactAsync("k", transaction =>
        {
            transaction.Set("k", transaction.Get<Line>("k")! with { Sku = transaction.Get<Line>(new("k", "other"))!.Sku });
            return true;
        });

        StoredShouldBe("{'sku':'b','count':1,'x':'A'}");
    }

    [Fact]
    public async Task Set_AfterAnotherWriteHasShiftedTheList_StillFollowsItsCopies()
    {
        await StoreAsync(TwoLines);
        var lines = store.Get<Line[]>("k")!;
        await store.UpdateAsync<Line[]>("k", all => [new("new", 9), .. all!]);

        await store.SetAsync<Line[]>("k", [lines[0], lines[1] with { Count = 2 }]);

        StoredShouldBe("[{'sku':'a','count':1,'x':'A'},{'sku':'b','count':2,'x':'B'}]");
    }

    [Fact]
    public async Task Update_OfRecordsInAList_FollowsCopiesAndNotPositions()
    {
        await StoreAsync(TwoLines);

        await store.UpdateAsync<ImmutableList<Line>>("k", lines =>
            [new("new", 9), lines![1] with { Count = 2 }, lines[0], lines[0] with { Count = 3 }]);

        StoredShouldBe("[{'sku':'new','count':9},{'sku':'b','count':2,'x':'B'},{'sku':'a','count':1,'x':'A'},{'sku':'a','count':3}]");
    }

    [Fact]
    public async Task Update_OfStructsWithAKey_MatchesThemByIt()
    {
        await StoreAsync("[{'number':1,'count':5,'x':'A'},{'number':2,'count':5,'x':'B'}]");

        await store.UpdateAsync<Seat[]>("k", seats => [new(3, 5), seats![1] with { Count = 6 }]);

        StoredShouldBe("[{'number':3,'count':5},{'number':2,'count':6,'x':'B'}]");
    }

    [Theory]
    [InlineData("[{'a':1,'b':2,'x':'A'}]")]
    [InlineData("[{'a':1,'b':3,'x':'A'},{'a':1,'b':3,'x':'B'}]")]
    public async Task Update_OfAnElementThatCannotBeIdentified_FailsAndChangesNothing(string json)
    {
        await StoreAsync(json);

        var failure = await Should.ThrowAsync<ShardStoreException>(store.UpdateAsync<Point[]>("k", points => [points![0] with { B = 3 }]));

        failure.Failure.ShouldBe(ShardStoreFailure.Unreadable);
        failure.Message.ShouldContain("[Key]");
        StoredShouldBe(json);
    }

    [Fact]
    public async Task Update_OfOtherCollections_KeepsEachWithItsElement()
    {
        await StoreAsync(TwoLines);

        await store.UpdateAsync<Stack<Line>>("k", lines => new(lines!));
        StoredShouldBe("[{'sku':'b','count':1,'x':'B'},{'sku':'a','count':1,'x':'A'}]");
        await store.UpdateAsync<SortedSet<Line>>("k", lines => lines!);
        StoredShouldBe(TwoLines);
        await store.UpdateAsync<ReadOnlyCollection<Line>>("k", lines => new([lines![1] with { Count = 2 }]));
        StoredShouldBe("[{'sku':'b','count':2,'x':'B'}]");
    }

    [Fact]
    public async Task Update_OfDerivedTypes_KeepsThemWithinOneType()
    {
        await StoreAsync("{'a':{'kind':'circle','size':1,'x':'A'},'b':{'kind':'circle','size':1,'x':'B'}}");

        await store.UpdateAsync<Dictionary<string, Figure>>("k", all => new() { ["a"] = (Circle)all!["a"] with { Size = 2 }, ["b"] = new Square(1) });

        StoredShouldBe("{'a':{'kind':'circle','size':2,'x':'A'},'b':{'kind':'square','size':1}}");
    }

    [Fact]
    public async Task Update_OfATypeThatANewerVersionMadePolymorphic_KeepsTheDiscriminatorFirst()
    {
        await StoreAsync("{'$type':'special','count':1,'x':'A'}");

        await store.UpdateAsync<Tally>("k", _ => new(2));

        StoredShouldBe("{'$type':'special','count':2,'x':'A'}");
    }

    [Fact]
    public async Task Update_OfATypeWithRemovedMembers_DropsOnlyThose()
    {
        await StoreAsync("{'count':1,'nickName':'n','#secret':1,'x':'A'}");
        await store.UpdateAsync<Trimmed>("k", old => old!);
        StoredShouldBe("{'count':1,'x':'A'}");

        // One member was removed and another added, which is otherwise taken for a rename.
        await StoreAsync("{'nickName':'n'}");
        await store.UpdateAsync<Trimmed>("k", old => old!);
        StoredShouldBe("{'count':0}");
    }

    [Theory]
    [InlineData("{'total':5}", "{'count':5}")]
    [InlineData("{'total':0}", "{'count':0}")]
    public async Task Update_OfARenamedMember_LeavesNoTraceOfItsFormerName(string before, string after)
    {
        store = await bench.OwnAsync(2, options: new ShardStoreOptions().AddMigration<Former, Tally>(old => new(old.Total)));
        await StoreAsync(before);

        await store.UpdateAsync<Tally>("k", old => old!);

        StoredShouldBe(after);
    }

    [Theory]
    [InlineData(true, "[{'sku':'b','count':2,'x':'B'}]")]
    [InlineData(false, "[{'sku':'b','count':2}]")]
    public async Task Update_WithGeneratedContracts_KeepsThemUnlessUnchecked(bool isChecked, string after)
    {
        var options = LinesJson.Default.Options;
        store = await bench.OwnAsync(2, options: new() { Serializer = isChecked ? new JsonCallSerializer(options) : JsonCallSerializer.Unchecked(options) });
        await StoreAsync(TwoLines);

        await store.UpdateAsync<Line[]>("k", lines => [lines![1] with { Count = 2 }]);

        StoredShouldBe(after);
    }

    [Theory]
    [InlineData("{'main':{'count':1}}", null)]
    [InlineData("{'x':0.0,'y':null,'z':false,'at':'0001-01-01T00:00:00','list':[{'x':[]}]}", null)]
    [InlineData("{'currency':'JPY'}", "currency")]
    [InlineData("{'list':[{'count':1},{'x':true}]}", "list.1.x")]
    [InlineData("{'map':{'k':{'x':1}}}", "map.k.x")]
    [InlineData("null", null)]
    public void FindUnknownMember_InAnArgument_NamesOneThatIsSet(string json, string? path) =>
        new JsonCallSerializer().FindUnknownMember<Box>(Encoding.UTF8.GetBytes(json.Replace('\'', '"'))).ShouldBe(path);

    private Task StoreAsync(string json) => store.SetAsync("k", JsonElement.Parse(json.Replace('\'', '"')));

    private void StoredShouldBe(string json, string name = "") =>
        store.Get<JsonElement>(new("k", name)).GetRawText().Replace('"', '\'').ShouldBe(json);

    private sealed class Item
    {
        public int Count { get; set; }
    }

    private sealed class Box
    {
        public Item Main { get; set; } = new();

        public List<Item> List { get; set; } = [];

        public Dictionary<string, Item> Map { get; } = [];
    }

    private sealed record Beds<T>(T Left, T Right, List<T> Past);

    private sealed record Tally(int Count);

    private sealed record Former(int Total);

    private sealed record Line(string Sku, int Count) : IComparable<Line>
    {
        public int CompareTo(Line? other) => string.CompareOrdinal(Sku, other?.Sku);
    }

    private readonly record struct Seat([property: Key] int Number, int Count);

    private readonly record struct Point(int A, int B);

    [RemovedMembers("NickName", "_secret")]
    private sealed record Trimmed(int Count);

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    private abstract record Figure;

    private sealed record Circle(int Size) : Figure;

    private sealed record Square(int Size) : Figure;

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Line[]))]
    private sealed partial class LinesJson : JsonSerializerContext;
}
