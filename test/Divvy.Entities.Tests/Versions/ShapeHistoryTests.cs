using System.Text;
using System.Text.Json.Serialization;
using Divvy.Client.Storage;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Entities.Tests.Versions;

/// <summary>Series of deployments on one record, without a cluster.</summary>
public sealed class ShapeHistoryTests
{
    private readonly List<long> live = [];
    private ShapeRecord record = new();
    private long sessions;

    public enum First { Placed, Paid }

    public enum Second { Placed, Paying, Paid }

    [RemovedMembers("Paying")]
    public enum Third { Placed, Paid, Refunded }

    public enum Aliased { Placed, Settled, Paid = Settled }

    public enum Reversed { Paid, Placed }

    public enum Renamed { Placed, Settled }

    [Fact]
    public void MemberThatWasRemovedEarlier_DoesNotMakeAnAdditionARename()
    {
        var stored = Deploy<WithNote>().Write(new(1, "note"));
        Deploy<Bare>();

        Deploy<WithSeats>().Read(stored).ShouldBe(new(1, 1));
    }

    [Fact]
    public void Member_WhoseInitializerAloneChanges_KeepsItsFirstDefault()
    {
        var stored = Deploy<Bare>().Write(new(1));
        Deploy<WithLimit>(AcceptItsConstructor);
        var versions = record.Versions.Count;

        WithLimit.Initial = 5;

        Deploy<WithLimit>(AcceptItsConstructor).Read(stored).Limit.ShouldBe(100);
        record.Versions.Count.ShouldBe(versions);

        static void AcceptItsConstructor(ShardStoreOptions store) => store.AcceptChange("a44c8135");
    }

    [Fact]
    public void Member_WithTheNameOfAFormerComputedOne_IsRejected()
    {
        Deploy<WithComputedSeats>();
        Deploy<Bare>();
        live.Clear();

        Reject<WithSeats>().Cause.ShouldContain("an earlier one of that name");
    }

    [Fact]
    public void Member_ThatGetsAVaryingInitializer_KeepsItsFirstDefault()
    {
        var stored = Deploy<Bare>().Write(new(1));
        Deploy<WithTicket>();

        var read = Deploy<WithNewTicket>().Read(stored);

        (read.Ticket, read.Issued).ShouldBe((Guid.Empty, null));
    }

    [Fact]
    public void ComputedMember_ThatBecomesStored_IsRejectedIfSomeValuesLackIt()
    {
        Deploy<Bare>();
        Deploy<WithComputedSeats>();
        live.Clear();

        Reject<WithSeats>().Cause.ShouldContain("values from before it was added");
    }

    [Fact]
    public void MemberFromBeforeTheRecord_IsARenameOnlyBesideAMemberOfTheFirstVersion()
    {
        Deploy<Bare>();
        var later = Deploy<WithSeats>();

        later.Read("""{"cents":1,"ancient":2}""").ShouldBe(new(1, 1));
        Should.Throw<ShardStoreException>(() => later.Read("""{"ancient":2}""")).Message.ShouldContain("lacks 'cents'");
    }

    [Fact]
    public void DeclaredRemoval_HoldsAfterItsAttributeIsDeleted()
    {
        var stored = Deploy<WithNote>().Write(new(1, "note"));
        Deploy<WithoutNote>();

        Deploy<WithSeats>().Rewrite(stored).ShouldBe("""{"cents":1,"seats":1}""");
    }

    [Fact]
    public void Rollback_KeepsANewMemberOfAValueThatLacksARemovedOne()
    {
        Deploy<WithNote>();
        var stored = Deploy<WithoutNote>().Write(new(1, 0));

        Deploy<WithNote>().Rewrite(stored).ShouldBe("""{"cents":1,"note":null,"seats":0}""");
    }

    [Fact]
    public void Rename_AfterARollback_IsComparedWithTheVersionThatRanLast()
    {
        Deploy<WithNote>();
        Deploy<Bare>();
        Deploy<WithNote>();

        Reject<WithSeats>().Cause.ShouldContain("lost its member 'note'");
    }

    [Fact]
    public void ReturningMember_IsNotStoredBesideAVersionThatRemovesIt()
    {
        Deploy<WithoutNote>();

        Reject<WithNoteAgain>().Cause.ShouldContain("WithoutNote.note is stored again");
        Deploy<WithSeats>();
        Join<WithNoteAgain>();
        Reject<WithoutNote>().Cause.ShouldStartWith("A newer version may have stored values");
    }

    [Fact]
    public void Rollback_BesideAVersionWithOtherArguments_IsNotToldToChangeItsCode()
    {
        record = Decide(WithArgument<int>()).Record;
        record = Decide(WithArgument<string>()).Record;
        live.Add(sessions);

        var advice = ShapeChange.Describe(Decide(WithArgument<int>()).Changes).ShouldHaveSingleItem();

        advice.ShouldMatch("^Instances of a newer version are running.* from Int32 to String.* To roll back, stop those");
        live.Clear();
        Decide(WithArgument<int>()).Changes.ShouldBeEmpty();

        static NamespaceShapes WithArgument<T>()
        {
            var shapes = new NamespaceShapes(new());
            shapes.Declare(() => [new(PlaceKind.Arguments, "Order", "Pay") { Members = [new("sum", typeof(T), false)], IsTransient = true }]);
            return shapes;
        }
    }

    [Fact]
    public void RemovedName_CannotReturnWithAnotherType()
    {
        Deploy<WithNote>();
        Deploy<Bare>();

        Reject<WithNumberedNote>().Cause.ShouldBe("WithNumberedNote.note has changed from String to Int32.");
    }

    [Fact]
    public void Migration_InTwoDeployments_RollsWithoutAStop()
    {
        var first = Deploy<Bare>();
        var second = Join<Euros>(BothWays);
        var old = second.Write(new(1.5m));
        first.Read(old).Cents.ShouldBe(150);
        Should.Throw<NotSupportedException>(() => second.Write(new(0.001m))).Message.ShouldContain("would change Euros.amount");
        live.RemoveAt(0);

        var third = Join<Euros>(OneWay);

        third.Rewrite(old).ShouldBe("""{"amount":1.5}""" + "\t");
        second.Read(third.Rewrite(old)).Amount.ShouldBe(1.5m);
        Deploy<Euros>(BothWays).Rewrite(third.Write(new(0.001m))).ShouldBe("""{"amount":0.001}""" + "\t");
        Reject<Bare>().Cause.ShouldStartWith("A newer version may have stored values");
    }

    [Fact]
    public void NewMember_BesideAVersionThatRevertsItsType_IsRejected()
    {
        Deploy<Bare>();
        Deploy<Euros>(BothWays);

        var change = Reject<EurosWithSeats>(store => store.AddMigration<Bare, EurosWithSeats>(old => new(old.Cents / 100m, 1)));

        change.IsOfRollout.ShouldBeTrue();
        change.Cause.ShouldContain("a migration would drop the new member Euros.seats");
    }

    [Fact]
    public void DeletedMigration_IsRejectedUntilThatChangeIsAccepted()
    {
        Deploy<Bare>();
        Deploy<Euros>(OneWay);

        var change = Reject<Euros>();

        change.Remedy.ShouldBe("Restore the migration. 'divvy shapes migrations' counts the values that need it."
            + $" If no value is affected, declare store.AcceptChange(\"{change.Id}\").");
        Deploy<Euros>(store => store.AcceptChange(change.Id));
        var last = Deploy<Euros>();
        Should.Throw<ShardStoreException>(() => last.Read("""{"cents":1}"""));
        Reject<WithSeats>(store => store.AcceptChange(change.Id)).Id.ShouldNotBe(change.Id);
    }

    [Fact]
    public void DeletedMigration_WhoseSourceTypeWasAlsoStored_NeedsOneAcceptance()
    {
        Deploy<With<int>>();
        Deploy<With<long>>();
        Deploy<Euros>(store => store.AddMigration<With<long>, Euros>(old => new(old.Cents)));

        var changes = Decide(new Build<Euros>(null, "Order").Shapes).Changes;

        changes.Where(change => change.Cause.Contains("'cents'")).ShouldHaveSingleItem();
    }

    [Fact]
    public void AcceptedChange_OfAVersionThatWasRolledBack_AdmitsNoOtherBuild()
    {
        Deploy<Bare>();
        Deploy<Euros>(OneWay);
        var id = Reject<Euros>().Id;
        Deploy<Euros>(store => store.AcceptChange(id));
        Deploy<Euros>(OneWay);

        Reject<Euros>().Id.ShouldBe(id);
        Deploy<Euros>(store => OneWay(store.Drop("Unused")));
        Reject<Euros>().Id.ShouldBe(id);
        Deploy<Euros>(store => store.AcceptChange(id));
        Deploy<Euros>();
    }

    [Fact]
    public void MigrationThatOnlyAddsAMember_RunsForValuesWithoutIt_AndCannotBeDeleted()
    {
        var stored = Deploy<Bare>().Write(new(4));
        var next = Deploy<WithSeats>(store => store.AddMigration<Bare, WithSeats>(old => new(old.Cents, old.Cents / 2)));

        next.Read(stored).Seats.ShouldBe(2);
        next.Read(next.Write(new(4, 9))).Seats.ShouldBe(9);
        Reject<WithSeats>().Remedy.ShouldStartWith("Restore the migration.");
    }

    [Fact]
    public void DroppedClass_IsDeclaredOnce_AndIsCheckedIfItReturns()
    {
        Deploy<Bare>();
        Reject<Bare>(owner: "Other").Cause.ShouldBe("The class Order is gone.");

        Deploy<Bare>(store => store.Drop("Order"), "Other");
        Deploy<WithSeats>(owner: "Other");

        Reject<Euros>(store => store.Drop("Other")).Cause.ShouldContain("lost its member 'cents'");
    }

    [Fact]
    public void NewMemberOfAnEnum_IsUndefinedInOtherVersions_AndIsKept()
    {
        var first = Deploy<Dictionary<First, First>>();
        var second = Join<Dictionary<Second, Second>>();
        var stored = second.Write(new() { [Second.Paying] = Second.Paying, [Second.Paid] = Second.Paid });
        first.Shapes.Use(record);
        var third = Deploy<Dictionary<Third, Third>>();

        first.Read(stored).Values.Select(value => $"{value}").ShouldBe(["2", "Paid"]);
        third.Read(stored).Values.Select(value => $"{value}").ShouldBe(["3", "Paid"]);
        second.Rewrite(third.Rewrite(first.Rewrite(stored))).ShouldBe(stored);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void ValueThatIsOlderThanAnEnumMember_KeepsItsMeaningAfterAReordering(bool isRecorded)
    {
        var stored = isRecorded ? Deploy<Bare>().Write(new(1)) : """{"cents":1}""";
        Deploy<With<First>>().Read(stored).Status.ShouldBe(First.Placed);

        Deploy<With<Reversed>>().Read(stored).Status.ShouldBe(Reversed.Placed);
    }

    [Fact]
    public void MemberOfAnEnum_IsRenamedThroughAnAlias()
    {
        var stored = Deploy<First>().Write(First.Paid);
        Deploy<Aliased>();

        Deploy<Renamed>().Read(stored).ShouldBe(Renamed.Settled);
    }

    [Fact]
    public void Enum_InATypeThatIsNotRecorded_KeepsItsNumbers()
    {
        Deploy<First>();
        var stored = Deploy<Second>().Options.Codec.ToBytes(new[] { Second.Paid });

        var later = Deploy<Bare>(store => store.Drop("Order"), "Other");

        stored.ToStringUtf8().ShouldBe("[1]");
        later.Options.Codec.Read<Second[]>(stored.Span).ShouldBe([Second.Paid]);
    }

    [Fact]
    public void TwoEnumsWithOtherNumbers_CannotBecomeOne()
    {
        Deploy<(First, Second)>();

        Reject<(Second, Second)>().Cause.ShouldBe("Second.Paid would be stored as another number.");
    }

    [Fact]
    public void WiderValue_IsWrittenOnlyAfterTheOlderVersionHasEnded()
    {
        Deploy<Bare>();
        var wide = Join<Wide>();
        wide.Write(new(int.MaxValue));
        Should.Throw<NotSupportedException>(() => wide.Write(new(1L << 31))).Message.ShouldContain("Bare.cents");
        Should.Throw<NotSupportedException>(() => wide.Write(new(null)));

        wide.Shapes.Use(ShapeAdmission.Decide(record, wide.Shapes.ApplicantOf(sessions, "")).Record);

        wide.Write(new(1L << 31)).ShouldBe("""{"cents":2147483648}""");
    }

    [Fact]
    public void NewNameOfAnEnum_IsNotWrittenBesideAnOlderVersion()
    {
        Deploy<Named<First>>();
        var next = Join<Named<Second>>();

        next.Write(new(Second.Paid)).ShouldBe("""{"status":"Paid"}""");
        Should.Throw<NotSupportedException>(() => next.Write(new(Second.Paying)));
    }

    [Fact]
    public void NewMemberOfAnArgument_IsIgnoredOnlyWithItsDefault()
    {
        var older = Deploy<Bare>();
        var newer = Join<WithSeats>();
        older.Shapes.Use(record);

        older.ReadArgument(newer.Write(new(1))).Cents.ShouldBe(1);
        Should.Throw<EntityException>(() => older.ReadArgument(newer.Write(new(1, 2)))).Message.ShouldContain("'seats'");
        Should.Throw<EntityException>(() => older.ReadArgument(newer.Write(new(1, 0)))).Message.ShouldContain("'seats'");
    }

    [Fact]
    public void NewEnumInAnArgument_IsIgnoredWithItsDefault_AlsoIfItIsRenumbered()
    {
        var older = Deploy<(First, Bare)>();
        var newer = Join<(Second, WithStatus)>();
        older.Shapes.Use(record);

        older.ReadArgument(newer.Write((Second.Paid, new(1)))).ShouldBe((First.Paid, new(1)));
        Should.Throw<EntityException>(() => older.ReadArgument(newer.Write((Second.Paid, new(1, Second.Paying)))));
    }

    [Fact]
    public void RecursiveType_IsMigratedAtEveryDepth()
    {
        var stored = Deploy<Tree<Bare>>().Write(new(new(1), [new(new(2), [])]));

        Deploy<Tree<Euros>>(OneWay).Read(stored).Children[0].Value.Amount.ShouldBe(0.02m);
    }

    [Fact]
    public void InstanceOfAnEarlierRelease_CountsAsTheFirstVersion()
    {
        Deploy<Bare>();
        var applicant = new Build<Euros>(OneWay, "Order").Shapes.ApplicantOf(9, "") with { HasOlderInstances = true };

        ShapeAdmission.Decide(record, applicant).Changes.ShouldHaveSingleItem().IsOfRollout.ShouldBeTrue();
    }

    [Fact]
    public void AddMigration_ThatCannotBeReverted_IsRejected()
    {
        Should.Throw<ArgumentException>(() => new ShardStoreOptions().AddMigration<int, long>(old => old, value => (int)value));
        var options = new ShardStoreOptions();
        BothWays(options);
        Should.Throw<ArgumentException>(() => BothWays(options));
        options.Serializer = new Client.Calls.ProtobufCallSerializer();
        options.Errors().ShouldHaveSingleItem().ShouldContain("JsonCallSerializer");
    }

    [Fact]
    public void DamagedRecord_IsRejectedOrUsable()
    {
        Deploy<Tree<(Bare, First?)>>();
        Deploy<Tree<(Euros, Second?)>>(BothWays);
        var applicant = new Build<Tree<(Euros, Third?)>>(OneWay, "Order").Shapes.ApplicantOf(9, "");
        var random = new Random(29);

        var failures = Enumerable.Range(0, 3000).Select(round => Record.Exception(() =>
        {
            var bytes = round % 2 == 0 ? record.Pack() : record.ToByteArray();
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            ShapeAdmission.Decide(ShapeRecord.Unpack(round % 2 == 0 ? bytes : ShapeRecord.Parser.ParseFrom(bytes).Pack()), applicant);
        }));

        failures.Where(one => one is not (null or InvalidDataException or InvalidProtocolBufferException)).ShouldBeEmpty();
    }

    private static void OneWay(ShardStoreOptions store) => store.AddMigration<Bare, Euros>(old => new(old.Cents / 100m));

    private static void BothWays(ShardStoreOptions store) =>
        store.AddMigration<Bare, Euros>(old => new(old.Cents / 100m), value => new((int)(value.Amount * 100)));

    /// <summary>Starts a version after all others have stopped.</summary>
    private Build<T> Deploy<T>(Action<ShardStoreOptions>? declare = null, string owner = "Order")
    {
        live.Clear();
        return Join<T>(declare, owner);
    }

    private Build<T> Join<T>(Action<ShardStoreOptions>? declare = null, string owner = "Order")
    {
        var build = new Build<T>(declare, owner);
        var verdict = Decide(build.Shapes);
        ShapeChange.Describe(verdict.Changes).ShouldBeEmpty();
        record = ShapeRecord.Unpack(verdict.Record.Pack());
        live.Add(sessions);
        build.Shapes.Use(record);
        return build;
    }

    private ShapeChange Reject<T>(Action<ShardStoreOptions>? declare = null, string owner = "Order") =>
        Decide(new Build<T>(declare, owner).Shapes).Changes.Take(1).ShouldHaveSingleItem();

    private ShapeVerdict Decide(NamespaceShapes shapes) => ShapeAdmission.Decide(record, shapes.ApplicantOf(++sessions, "") with { LiveSessions = live });

    public sealed record Bare(int Cents);

    public sealed record Wide(long? Cents);

    public sealed record WithNote(int Cents, string Note);

    public sealed record WithNumberedNote(int Cents, int Note);

    [RemovedMembers("Note")]
    public sealed record WithoutNote(int Cents, int Seats = 1);

    public sealed record WithNoteAgain(int Cents, int Seats, string Note = "");

    public sealed record WithSeats(int Cents, int Seats = 1);

    /// <summary>One type stands for two builds with the same shapes.</summary>
    public sealed record WithLimit(int Cents)
    {
        public static int Initial { get; set; } = 100;

        public int Limit { get; set; } = Initial;
    }

    public sealed record WithTicket(int Cents)
    {
        public Guid Ticket { get; set; }

        public DateTime? Issued { get; set; }
    }

    public sealed record WithNewTicket(int Cents)
    {
        public Guid Ticket { get; set; } = Guid.NewGuid();

        public DateTime? Issued { get; set; } = DateTime.UtcNow;
    }

    public sealed record WithComputedSeats(int Cents)
    {
        public int Seats => Cents / 100;
    }

    public sealed record WithStatus(int Cents, Second Status = Second.Paid);

    public sealed record With<T>(int Cents, T Status = default!);

    public sealed record Euros(decimal Amount);

    public sealed record EurosWithSeats(decimal Amount, int Seats);

    public sealed record Named<T>([property: JsonConverter(typeof(JsonStringEnumConverter))] T? Status)
        where T : struct;

    public sealed record Tree<T>(T Value, List<Tree<T>> Children);

    /// <summary>A version with one class, whose state has a given type.</summary>
    private sealed class Build<T>
    {
        public Build(Action<ShardStoreOptions>? declare, string owner)
        {
            declare?.Invoke(Options);
            Shapes = new(Options);
            Shapes.Declare(() => [new(PlaceKind.State, owner) { Type = typeof(T) }]);
        }

        public ShardStoreOptions Options { get; } = new();

        public NamespaceShapes Shapes { get; }

        public string Write(T value) => Options.Codec.ToBytes(value).ToStringUtf8();

        public T Read(string json) => KeptMembers.Read<T>(this, "key", new(Encoding.UTF8.GetBytes(json), 0), Options)!;

        public T ReadArgument(string json) => Shapes.Calls.ReadArgument<T>(new Invocation { Arguments = { ByteString.CopyFromUtf8(json) } }, 0, "item");

        public string Rewrite(string json)
        {
            var output = new System.Buffers.ArrayBufferWriter<byte>();
            KeptMembers.Write(this, output, Read(json), Options);
            return Encoding.UTF8.GetString(output.WrittenSpan);
        }
    }
}
