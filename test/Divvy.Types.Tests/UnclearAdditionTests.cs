using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;
using Divvy.Types.Tests.Library;

namespace Divvy.Types.Tests;

/// <summary>Additions that only the application can call harmless, and the remedies that their rejections name.</summary>
public sealed class UnclearAdditionTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void PrivateField_ThatIsNew_MustBeDeclaredAsACacheOrAsData()
    {
        var stored = cluster.Deploy<Basket>().Write(new() { Prices = [2, 3] });

        var rejection = cluster.Reject<WithCache>();

        rejection.Cause.ShouldContain("the new private field 'total'");
        rejection.Remedy.ShouldStartWith("""If it is a cache, add [JsonIgnore]. If it is data, add [JsonPropertyName("_total")].""");
        cluster.Deploy<WithIgnoredCache>().Read(stored).Total().ShouldBe(5);
        cluster.Deploy<WithNamedField>().Read(stored).Total().ShouldBe(5);
    }

    [Fact]
    public void PrivateField_ThatIsNew_CanBeAccepted()
    {
        cluster.Deploy<Basket>();

        cluster.Deploy<WithCache>(Accept(cluster.Reject<WithCache>()));
    }

    [Fact]
    public void PrivateField_BehindAStoredPropertyOrForALock_NeedsNoDeclaration()
    {
        var stored = cluster.Deploy<Basket>().Write(new());

        cluster.Deploy<WithNote>().Read(stored).Note.ShouldBe("none");
    }

    [Fact]
    public void Comparer_OfAStateThatCannotBeWrittenUntilItIsFilled_IsRejected()
    {
        cluster.Deploy<ExactStock>();

        cluster.Reject<CaselessStock>().Cause.ShouldContain("now compares its elements with OrdinalIgnoreCaseComparer");
    }

    [Fact]
    public void Member_ThatAnEntryOfExtensionDataCouldBecome_MustBeAccepted()
    {
        var stored = cluster.Deploy<Open>().Write(new() { Rest = new() { ["color"] = JsonElement.Parse("7") } });

        var rejection = cluster.Reject<OpenWithColor>();

        rejection.Cause.ShouldContain("the new member 'color', which would replace such an entry of [JsonExtensionData]");
        cluster.Deploy<OpenWithColor>(Accept(rejection)).Read(stored).Color.ShouldBe(7);
    }

    [Fact]
    public void Property_ThatWouldEraseAnEntryOfExtensionData_IsRejected()
    {
        cluster.Deploy<Open>();

        cluster.Reject<OpenWithComputed>().Cause.ShouldContain("the new member 'color'");
        cluster.Reject<OpenWithIgnored>().Cause.ShouldContain("the new member 'color'");
    }

    private static Action<ShardStoreOptions> Accept(ShapeChange change) => store => store.AcceptChange(change.Id);

    public class Basket
    {
        public List<int> Prices { get; set; } = [];
    }

    public sealed class WithCache : Basket
    {
        private int? total;

        public int Total() => total ??= Prices.Sum();
    }

    public sealed class WithIgnoredCache : Basket
    {
        [JsonIgnore]
        private int? total;

        public int Total() => total ??= Prices.Sum();
    }

    public sealed class WithNamedField : Basket
    {
        [JsonPropertyName("_total")]
        private int? total;

        public int Total() => total ??= Prices.Sum();
    }

    public sealed class WithNote : Basket
    {
        private readonly object gate = new();

        public string Note { get => field ?? "none"; set; }

        public bool IsLocked() => Monitor.IsEntered(gate);
    }

    public sealed class ExactStock
    {
        public Euros Price { get; set; }

        public Dictionary<string, int> Counts { get; set; } = [];
    }

    public sealed class CaselessStock
    {
        public Euros Price { get; set; }

        public Dictionary<string, int> Counts { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }

    public class Open
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    public sealed class OpenWithComputed : Open
    {
        public int? Color => Rest?.Count;
    }

    public sealed class OpenWithIgnored : Open
    {
        [JsonIgnore]
        public int Color { get; set; }
    }

    public sealed class OpenWithColor : Open
    {
        public int Color { get; set; }
    }
}
