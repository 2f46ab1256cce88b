using Divvy.Client.Storage;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Entities.Tests.Versions;

/// <summary>The second form of an argument, which has the members that its sender does not know.</summary>
public sealed class WholeArgumentTests
{
    [Fact]
    public void Rewrite_ConvertsBothForms()
    {
        var options = new ShardStoreOptions().AddMigration<Grams, Kilos>(old => new(old.Weight / 1000m));
        var record = Admit<Grams>(new(), new()).Record!;
        var rewriter = new ValueRewriter(new(), Admit<Kilos>(options, record), options);
        var invocation = new Invocation { Method = "Ship", Arguments = { ByteString.CopyFromUtf8("""{"load":{"weight":500}}""") } };
        invocation.SetWhole(0, ByteString.CopyFromUtf8("""{"load":{"weight":500},"floor":7}"""));

        rewriter.Rewrite(new("Order", "Depot", new() { Invocation = invocation })).ShouldBeTrue();

        invocation.FindWhole(0)!.ToStringUtf8().ShouldMatch("""^{"load":{"kg":0.5}\s+,"floor":7}$""");
    }

    [Fact]
    public void Receipt_DependsOnlyOnThePlainForm()
    {
        var plain = new Invocation { Method = "Ship", Arguments = { ByteString.CopyFromUtf8("{}") } };
        var whole = plain.Clone();
        whole.SetWhole(0, ByteString.CopyFromUtf8("""{"floor":7}"""));

        whole.ToReceiptHash().ShouldBe(plain.ToReceiptHash());
    }

    private static NamespaceShapes Admit<T>(ShardStoreOptions options, ShapeRecord record)
    {
        var shapes = new NamespaceShapes(options);
        shapes.Declare(() => [new(PlaceKind.Arguments, "Depot", "Ship") { Members = [new("parcel", typeof(Parcel<T>), true)] }]);
        var verdict = ShapeAdmission.Decide(record, shapes.ApplicantOf(record.Versions.Count + 1, "") with { LiveSessions = [] });
        verdict.Changes.ShouldBeEmpty();
        shapes.Use(verdict.Record);
        return shapes;
    }

    public sealed record Parcel<T>(T Load);

    public sealed record Grams(int Weight);

    public sealed record Kilos(decimal Kg);
}
