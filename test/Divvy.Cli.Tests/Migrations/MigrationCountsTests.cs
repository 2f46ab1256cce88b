using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Cli.Migrations;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Cli.Tests.Migrations;

public sealed class MigrationCountsTests
{
    private readonly ShardStoreOptions options = new();
    private readonly HashSet<string> converted = [];

    public MigrationCountsTests()
    {
        options.AddMigration<int, CentPrice>(cents => Note(new CentPrice(cents)));
        options.AddMigration<CentPrice, EuroPrice>(old => Note(new EuroPrice(old.Cents / 100m)));
        options.AddMigration<FormerCoupon, Coupon>(old => Note(new Coupon(old.Worth)));
    }

    [Theory]
    [InlineData("""{"one":{"euros":1}}""", "")]
    [InlineData("""{"one":null}""", "")]
    [InlineData("""{"one":{"cents":1}}""", "EuroPrice")]
    [InlineData("""{"one":1}""", "CentPrice EuroPrice")]
    [InlineData("""{"many":{"a":[{"euros":1},{"cents":1},{"cents":2}]}}""", "EuroPrice")]
    [InlineData("""{"offer":{"$type":"coupon","value":{"euros":1}}}""", "")]
    [InlineData("""{"offer":{"$type":"coupon","value":{"cents":1}}}""", "EuroPrice")]
    [InlineData("""{"offer":{"$type":"coupon","worth":{"cents":1}}}""", "Coupon EuroPrice")]
    public void State_CountsOnceForEachMigrationThatAnInstanceRuns(string json, string targets)
    {
        var bytes = Encoding.UTF8.GetBytes(json);

        var report = Count("Shop", bytes);
        options.Codec.Read<Basket>(bytes);

        var counted = report.Migrations.Where(one => one.Places[0].Values == 1).Select(one => one.To);
        string.Join(' ', counted.Order()).ShouldBe(targets);
        string.Join(' ', converted.Order()).ShouldBe(targets);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"one\":")]
    [InlineData("""{"\ud800":1}""")]
    public void State_ThatIsNotJson_IsNotCountedAsMigrated(string text) =>
        Count("Shop", Encoding.UTF8.GetBytes(text)).ToLines().ShouldContain("  In the state of Shop: 0, and 1 more could not be inspected.");

    [Fact]
    public void Messages_InBundlesOrParts_AreNotCountedAsMigrated()
    {
        var large = new Parked { Message = new() { Invocation = new() { Method = "Pay" }, Parts = new() } };

        var bundled = Count(ValueNames.Of("Other", ValueKind.Bundle), new BundleQueue { Count = 7 }.ToByteArray());
        var parted = Count(ValueNames.Of("Shop", ValueKind.Parked, "1"), large.ToByteArray());

        bundled.ToLines().ShouldContain("  In the arguments of Shop.Pay: 0, and 7 more could not be inspected.");
        parted.ToLines().ShouldContain("  In the arguments of Shop.Pay: 0, and 1 more could not be inspected.");
    }

    [Fact]
    public void Handler_WithAFailureThatDivvySerializes_CountsItsOtherArguments()
    {
        ByteString[] arguments = [ByteString.CopyFrom(10, 0), ByteString.CopyFromUtf8("""{"cents":1}""")];
        var parked = new Parked { Message = new() { Invocation = new() { Method = "Failed", Arguments = { arguments } } } };

        var report = Count(ValueNames.Of("Shop", ValueKind.Parked, "1"), parked.ToByteArray());

        report.ToLines().ShouldContain("  In the arguments of Shop.Failed: 1.");
    }

    [Fact]
    public void Values_OfAnUncheckedSerializer_AreNotCountedAsMigrated()
    {
        options.Serializer = JsonCallSerializer.Unchecked(JsonSerializerOptions.Web);

        var report = Count("Shop", """{"one":1}"""u8.ToArray());

        report.ToLines().ShouldHaveSingleItem().ShouldEndWith("no values were counted.");
    }

    private T Note<T>(T value)
    {
        converted.Add(typeof(T).Name);
        return value;
    }

    private MigrationReport Count(string name, byte[] bytes)
    {
        var declared = new NamespaceShapes(options);
        declared.Declare(() =>
        [
            new(PlaceKind.State, "Shop") { Type = typeof(Basket) },
            new(PlaceKind.Arguments, "Shop", "Pay") { Members = [new("price", typeof(EuroPrice), false)] },
            new(PlaceKind.Arguments, "Shop", "Failed") { Members = [new("failure", null, true), new("price", typeof(EuroPrice), true)] },
        ]);
        declared.Use(ShapeAdmission.Decide(new(), declared.ApplicantOf(1, "")).Record);
        var shapes = ShapeIndex.Of(declared.Build);
        var counts = new MigrationCounts(shapes, StoredForms.None);
        counts.Add(name, bytes);
        return MigrationReport.Of("shop", shapes, counts);
    }

    public sealed record Basket(EuroPrice? One, Dictionary<string, List<EuroPrice>>? Many, Offer? Offer);

    [JsonDerivedType(typeof(Coupon), "coupon")]
    public abstract record Offer;

    public sealed record Coupon(EuroPrice Value) : Offer;

    public sealed record FormerCoupon(EuroPrice Worth);
}
