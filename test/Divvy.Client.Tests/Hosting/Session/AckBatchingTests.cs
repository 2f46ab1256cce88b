using System.Threading.Channels;
using Divvy.Client.Hosting.Session;
using Divvy.Core.Assignment;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Tests.Hosting.Session;

public sealed class AckBatchingTests
{
    [Fact]
    public void Fill_ALongQueue_KeepsTheOrderAndTheLimit()
    {
        var queue = Channel.CreateUnbounded<InstanceMessage>();
        for (var number = 0; number < 302; number++)
        {
            if (number == 300)
                queue.Writer.TryWrite(new() { Drain = new() });
            queue.Writer.TryWrite(new() { Acknowledge = new() { Revision = number } });
        }

        List<long[]> sent = [];
        while (queue.Reader.TryRead(out var message))
        {
            AckBatching.Fill(message, queue.Reader);
            sent.Add([.. message.MoreAcks.Prepend(message.Acknowledge).OfType<Acknowledge>().Select(ack => ack.Revision)]);
        }

        sent.Select(batch => batch.Length).ShouldBe([256, 44, 0, 2]);
        sent.SelectMany(batch => batch).ShouldBe(Enumerable.Range(0, 302).Select(number => (long)number));
    }

    [Theory]
    [InlineData(AckKind.Dropped, default(RoleKind), 7, false)]
    [InlineData(AckKind.Ready, RoleKind.RolePrepared, 7, false)]
    [InlineData(AckKind.Ready, RoleKind.RoleStandby, 7, false)]
    [InlineData(AckKind.Ready, RoleKind.RoleStandby, 6, true)]
    [InlineData(AckKind.Ready, RoleKind.RolePreparing, 7, true)]
    [InlineData(AckKind.Failed, RoleKind.RolePrepared, 7, true)]
    [InlineData(AckKind.Active, RoleKind.RoleActive, 7, true)]
    [InlineData(AckKind.Yielded, RoleKind.RoleYielding, 7, true)]
    public void IsNeeded_ByKindAndRole_OmitsOnlyWhatServersIgnore(AckKind kind, RoleKind role, long revision, bool isNeeded)
    {
        var ack = new HostAck(new SessionId(1), new ShardId("0"), new Revision(7), kind, false, "");
        var newest = RoleMessages.ToAssignment(new Role { Shard = "0", Kind = role, Revision = revision });

        AckBatching.IsNeeded(ack, newest).ShouldBe(isNeeded);
    }

    [Fact]
    public async Task Host_WithAServerOfAnEarlierRelease_SendsEachAcknowledgementAlone()
    {
        await using var fixture = new HostFixture();
        var roles = Enumerable.Range(0, 200)
            .Select(number => new Role { Shard = $"{number}", Kind = RoleKind.RoleStandby, Revision = 1 })
            .ToArray();
        var stream = await fixture.StartAsync(roles: roles);

        List<string> ready = [];
        while (ready.Count < roles.Length)
            ready.Add((await stream.ReadAckAsync(Acknowledgement.Ready)).Shard);

        ready.ShouldBe(roles.Select(role => role.Shard), ignoreOrder: true);
    }
}
