namespace Divvy.Types.Tests;

/// <summary>A migration must get the values that it was written for, and no others.</summary>
public sealed class MigrationSourceTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void Source_ThatWasStoredBesideItsTarget_DoesNotConvertTheTargetsValues()
    {
        cluster.Deploy<Before.Bill>();

        cluster.Reject<After.Bill>(store => store.AddMigration<After.Fee, After.Price>(fee => new(fee.Amount * 100, "EUR")))
            .Remedy.ShouldContain("If that conversion is right for these values too");
    }

    [Fact]
    public void Rename_InsideASourceType_IsRejected()
    {
        cluster.Deploy<Before.PetV1>();
        cluster.Deploy<Pet>(store => store.AddMigration<Before.PetV1, Pet>(old => new(old.Owner.Phone)));

        cluster.Reject<Pet>(store => store.AddMigration<After.PetV1, Pet>(old => new(old.Owner.Mobile))).Cause.ShouldContain("phone");
        cluster.Reject<Pet>(store => store.AddMigration<After.OldPet, Pet>(old => new(old.Owner.Mobile))).Cause.ShouldContain("phone");
    }

    public sealed record Pet(string Contact);

    public static class Before
    {
        public sealed record Fee(int Amount);

        public sealed record Price(int Amount);

        public sealed record Bill(Fee Charged, Price Listed);

        public sealed record Owner(string Phone);

        public sealed record PetV1(Owner Owner);
    }

    public static class After
    {
        public sealed record Fee(int Amount);

        public sealed record Price(int Amount, string Currency = "USD");

        public sealed record Bill(Price Charged, Price Listed);

        public sealed record Owner(string Mobile);

        public sealed record OldPet(Owner Owner);

        public sealed record PetV1(Owner Owner);
    }
}
