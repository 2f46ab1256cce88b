using Divvy.Consensus.Mvcc.Export;

namespace Divvy.Consensus.Tests.Mvcc.Export;

public sealed class ChangeImportTests
{
    [Fact]
    public void Finish_KeysWhoseLeaseIsMissing_KeepItAndDoNotExpire()
    {
        var import = new ChangeImport(-1);
        import.AddPut("a"u8, 2, new(2, 1, Lease: 7, []));
        import.AddPut("b"u8, 3, new(3, 1, Lease: 7, []));
        import.AddPut("revoked"u8, 4, new(4, 1, Lease: 8, []));
        import.AddDeletion("revoked"u8, 5);

        var lease = import.Finish().Leases.ShouldHaveSingleItem();

        (lease.Id, lease.TtlSeconds, lease.Keys.Count).ShouldBe((7, 9_000_000_000, 2));
    }
}
