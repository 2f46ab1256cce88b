using System.Text.Json.Serialization;
using Divvy.Client.Storage;

namespace Divvy.Types.Tests;

/// <summary>Migrations of values that have no members to tell them apart: nulls, and derived types that were removed.</summary>
public sealed class MigratedFormTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void Null_IsConverted_IfTheSourceTypeIsDeclaredAsNullable()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        var version = cluster.Deploy<Holder<Email?>>(store => store.AddMigration<string?, Email>(old => new(old ?? "unknown")));

        version.Read(stored).Value.ShouldBe(new("unknown"));
        version.Read(version.Write(new(null))).Value.ShouldBeNull();
    }

    [Fact]
    public void Null_StaysNull_IfTheSourceTypeIsNot()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        cluster.Deploy<Holder<Email?>>(store => store.AddMigration<string, Email>(old => new(old))).Read(stored).Value.ShouldBeNull();
    }

    [Fact]
    public void Null_StaysNull_IfOnlyANamedMethodTakesIt()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        cluster.Deploy<Holder<Email?>>(store => store.AddMigration<string, Email>(Parse)).Read(stored).Value.ShouldBeNull();

        static Email Parse(string? text) => new(text ?? "");
    }

    [Fact]
    public void Null_StaysNull_InAChainThroughAStruct()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        var version = cluster.Deploy<Holder<Email?>>(store => store
            .AddMigration<string, Mailbox>(old => new(old))
            .AddMigration<Mailbox, Email>(old => new(old.Name)));

        version.Read(stored).Value.ShouldBeNull();
    }

    [Fact]
    public void Null_IsConverted_InAGenericMethodThatNamesTheNullableType()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        cluster.Deploy<Holder<Email?>>(Declare<int>).Read(stored).Value.ShouldBe(new(nameof(Int32)));

        static void Declare<T>(ShardStoreOptions store) => store.AddMigration<string?, Email>(old => new(old ?? typeof(T).Name));
    }

    [Fact]
    public void Null_StaysNull_InAMigrationOfGenericCode()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        cluster.Deploy<Holder<Wrapped<string>?>>(Wrap<string>).Read(stored).Value.ShouldBeNull();

        static void Wrap<T>(ShardStoreOptions store) => store.AddMigration<T, Wrapped<T>>(old => new(old));
    }

    [Fact]
    public void Null_ReachesTheFirstMigrationOfAChainThatTakesIt()
    {
        var stored = cluster.Deploy<Holder<string?>>().Write(new(null));

        var version = cluster.Deploy<Holder<Contact>>(store => store
            .AddMigration<string, Email>(old => new(old))
            .AddMigration<Email?, Contact>(old => new(old is null ? 0 : 1)));

        version.Read(stored).Value.ShouldBe(new(0));
    }

    [Fact]
    public void Null_IsNotStoredThroughARevertThatWouldConvertIt()
    {
        cluster.Deploy<Holder<string?>>();

        var version = cluster.Deploy<Holder<Email?>>(store => store.AddMigration<string?, Email>(old => new(old ?? ""), email => email.Address));

        Should.Throw<NotSupportedException>(() => version.Write(new(null))).Message.ShouldContain("would change a null");
    }

    [Fact]
    public void DerivedType_IsRemovedByAMigrationOfItsBase()
    {
        var first = cluster.Deploy<PaymentV1[]>();
        var stored = first.Write([new CardV1(5), new ChequeV1(7)]);

        cluster.Reject<Payment[]>().Remedy.ShouldContain("store.AddMigration<PaymentV1, Payment>(convert, revert)");

        var both = cluster.Join<Payment[]>(store => store.AddMigration<PaymentV1, Payment>(Convert, now => new CardV1(((Card)now).Sum / 100)));
        first.Read(both.Rewrite(stored)).ShouldBe([new CardV1(5), new CardV1(7)]);
        var last = cluster.Deploy<Payment[]>(store => store.AddMigration<PaymentV1, Payment>(Convert));
        last.Read(last.Rewrite(stored)).ShouldBe([new Card(500), new Card(700)]);
        cluster.Reject<PaymentV1[]>().Cause.ShouldContain("would not undo");

        static Payment Convert(PaymentV1 old) => new Card(100 * (old is ChequeV1 cheque ? cheque.Sum : ((CardV1)old).Sum));
    }

    public sealed record Holder<T>(T Value);

    public sealed record Wrapped<T>(T Inner);

    public sealed record Email(string Address);

    public readonly record struct Mailbox(string Name);

    public sealed record Contact(int Addresses);

    [JsonDerivedType(typeof(CardV1), "card")]
    [JsonDerivedType(typeof(ChequeV1), "cheque")]
    public abstract record PaymentV1;

    public sealed record CardV1(int Sum) : PaymentV1;

    public sealed record ChequeV1(int Sum) : PaymentV1;

    [JsonDerivedType(typeof(Card), "card")]
    public abstract record Payment;

    public sealed record Card(int Sum) : Payment;
}
