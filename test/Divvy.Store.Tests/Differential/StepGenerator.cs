using Divvy.Rpc.Etcd;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit.Etcd;
using Google.Protobuf;

namespace Divvy.Store.Tests.Differential;

/// <summary>Deals random requests out to users, whose passwords, roles and rights change meanwhile. What the store is
/// documented to check otherwise than etcd (<see cref="IsCheckedAlike"/>) is asked by root.</summary>
internal sealed class StepGenerator
{
    private readonly Random dice;
    private readonly RequestGenerator requests;
    private readonly bool hasUsers;
    private readonly Queue<Step> planned = new();

    public StepGenerator(int seed, bool hasUsers)
    {
        (dice, requests, this.hasUsers) = (new Random(~seed), new RequestGenerator(seed), hasUsers);
        if (!hasUsers)
            return;
        planned.Enqueue(new(new AuthUserAddRequest { Name = Step.Root, Password = "p", Options = new() }));
        planned.Enqueue(new(new AuthUserGrantRoleRequest { User = Step.Root, Role = Step.Root }));
        PlanEnabling();
    }

    public Step Next(long revision)
    {
        if (planned.TryDequeue(out var step))
            return step;
        switch (hasUsers ? dice.Next(1000) : -1)
        {
            case 0:
                planned.Enqueue(new(Api.NewPut("a", "open"), Step.Nobody));
                // etcd 3.4 rejects an old token even while authentication is off.
                planned.Enqueue(new(Api.NewRange("a"), NewUser() is var user && !EtcdBinary.IsVersion34 ? user : Step.Nobody));
                planned.Enqueue(NewLogin());
                PlanEnabling();
                return new(new AuthDisableRequest());
            case > 0 and < 40:
                return NewLogin();
            case >= 40 and < 140:
                return new(NewChange(), dice.Next(8) == 0 ? NewCaller() : Step.Root);
            default:
                var request = requests.Next(revision);
                return new(request, hasUsers && dice.Next(2) == 0 && IsCheckedAlike(request) ? NewCaller() : Step.Root);
        }
    }

    /// <summary>For a time without a leader: nothing that writes to see what a watch hears, and not what is
    /// documented to differ: reads of users and roles, and transactions that only compare, or only read and are nested.</summary>
    public Step NextWithoutLeader(long revision)
    {
        while (true)
        {
            var step = Next(revision);
            if (step.Request is not (WatchCreateRequest or WatchCancelRequest or CompactionRequest or AuthUserGetRequest
                or AuthUserListRequest or AuthRoleGetRequest or AuthRoleListRequest)
                && (step.Request is not TxnRequest txn || NeedsLeaderAlike(txn)))
                return step with { User = Step.Root, NeedsLeader = dice.Next(4) == 0 };
        }
    }

    /// <summary>Authentication is not on its way from off to on.</summary>
    public bool IsSettled => planned.Count == 0;

    private static bool IsCheckedAlike(IMessage request) => request switch
    {
        TxnRequest txn => txn.Compare.Count + txn.Success.Count + txn.Failure.Count > 0
            && txn.Compare.Concat<IMessage>(txn.Success).Concat(txn.Failure).All(IsCheckedAlike),
        RequestOp { RequestTxn: not null } or RequestOp { RequestPut: { PrevKv: true } or { Lease: not 0 } } => false,
        RequestOp { RequestRange: { } range } => IsCheckedAlike(range),
        RequestOp { RequestDeleteRange: { } delete } => IsCheckedAlike(delete),
        RangeRequest range => CanHoldKeys(range.Key, range.RangeEnd),
        DeleteRangeRequest delete => CanHoldKeys(delete.Key, delete.RangeEnd),
        Compare compare => CanHoldKeys(compare.Key, compare.RangeEnd),
        LeaseTimeToLiveRequest look => !look.Keys,
        _ => request is not (CompactionRequest or LeaseRevokeRequest or WatchCreateRequest or WatchCancelRequest),
    };

    private static bool NeedsLeaderAlike(TxnRequest txn)
    {
        var operations = txn.Success.Concat(txn.Failure).ToList();
        return operations.Exists(one => one is { RequestPut: not null } or { RequestDeleteRange: not null })
            || (operations.Count > 0 && operations.TrueForAll(one => one.RequestTxn is null));
    }

    private static bool CanHoldKeys(ByteString key, ByteString end) =>
        end.Span is [] or [0] || key.Span.SequenceCompareTo(end.Span) < 0;

    private void PlanEnabling()
    {
        planned.Enqueue(new(new AuthEnableRequest(), Step.Nobody));
        planned.Enqueue(new(new AuthenticateRequest { Name = Step.Root, Password = "p" }, Step.Nobody));
    }

    private string NewUser() => $"u{dice.Next(3)}";

    private string NewRole() => $"r{dice.Next(3)}";

    private string NewPassword() => dice.Next(4) == 0 ? "q" : "p";

    private string NewCaller() => dice.Next(8) == 0 ? Step.Nobody : NewUser();

    private Step NewLogin() => new(new AuthenticateRequest { Name = NewUser(), Password = NewPassword() }, Step.Nobody);

    private IMessage NewChange()
    {
        // The end follows from the key: of two permissions with one key, etcd updates only the first in place.
        var key = (char)('a' + dice.Next(10));
        var end = key is 'c' or 'h' ? "\0" : key % 2 == 0 ? "" : $"{(char)(key + 3)}";
        var right = AuthApi.Allow((Permission.Types.Type)dice.Next(3), $"{key}", end);
        return dice.Next(100) switch
        {
            < 12 => new AuthUserAddRequest { Name = NewUser(), Password = NewPassword(), Options = new() },
            < 14 => new AuthUserDeleteRequest { Name = NewUser() },
            < 17 => new AuthUserChangePasswordRequest { Name = NewUser(), Password = NewPassword() },
            < 32 => new AuthUserGrantRoleRequest { User = NewUser(), Role = NewRole() },
            < 36 => new AuthUserRevokeRoleRequest { Name = NewUser(), Role = NewRole() },
            < 46 => new AuthRoleAddRequest { Name = NewRole() },
            < 48 => new AuthRoleDeleteRequest { Role = NewRole() },
            < 78 => new AuthRoleGrantPermissionRequest { Name = NewRole(), Perm = right },
            < 86 => new AuthRoleRevokePermissionRequest { Role = NewRole(), Key = right.Key, RangeEnd = right.RangeEnd },
            < 91 => new AuthUserGetRequest { Name = NewUser() },
            < 96 => new AuthRoleGetRequest { Role = NewRole() },
            < 98 => new AuthUserListRequest(),
            _ => new AuthRoleListRequest(),
        };
    }
}
