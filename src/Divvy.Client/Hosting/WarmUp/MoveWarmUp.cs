using System.Threading.Channels;
using Divvy.Client.Hosting.Session;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;
using Divvy.Rpc.Threading;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.Hosting.WarmUp;

/// <summary>Moves a shard into a scratch host and out again. That code runs under the lock that heartbeats need, so on
/// a busy machine, compiling it during the first real move can cost the session.</summary>
internal sealed class MoveWarmUp : IWarmUp
{
    private const string Name = "warm-up";
    private const long TtlMs = 3_600_000;

    private static readonly SessionId session = new(1);

    private static readonly RoleKind[] move =
        [RoleKind.RolePreparing, RoleKind.RoleActivating, RoleKind.RoleActive, RoleKind.RoleYielding, default];

    public Task RunAsync(ShardHost host, string address, CancellationToken cancellationToken) =>
        RehearseAsync(host.Options, host.Time, cancellationToken);

    /// <summary>Returns the calls that a real host would have made to its handler.</summary>
    public static async Task<List<HandlerKind>> RehearseAsync(
        ShardHostOptions options, TimeProvider time, CancellationToken cancellationToken)
    {
        var (calls, acks) = (new List<HandlerKind>(), Channel.CreateUnbounded<Acknowledge>());
        var directory = new RoleDirectory(options.MoveGracePeriod, time);
        using var shell = new HostShell(options, new MonotonicClock(time), NullLogger.Instance)
        {
            RunHandler = (call, _, _) =>
            {
                calls.Add(call.Kind);
                return Task.FromResult(HandlerResult.Success);
            },
            AckSink = ack => acks.Writer.TryWrite(RoleMessages.ToMessage(ack)),
        };
        shell.Drive((machine, now) =>
        {
            machine.BeginSession(now);
            machine.RegistrationSent(now);
            machine.SessionGranted(session, TtlMs, now);
        });
        foreach (var (index, kind) in move.Index())
        {
            RoleAssignment[] roles = [RoleOf(kind, index + 1)];
            directory.Apply(isFullSet: index == 0, roles);
            shell.Drive((machine, now) => machine.RolesReceived(session, roles[0].Revision, index == 0, roles, now));
            if (kind == RoleKind.RoleActive)
                await ServeAsync(shell, roles[0].Shard, cancellationToken).ConfigureAwait(false);
            else if (kind != default)
                await acks.Reader.ReadAllAsync(cancellationToken)
                    .FirstAsync(ack => ack.Revision > index, cancellationToken).ConfigureAwait(false);
        }
        shell.Drive((machine, now) => machine.EndSession(now));
        await shell.WhenEmptyAsync(cancellationToken).ConfigureAwait(false);
        return calls;
    }

    private static RoleAssignment RoleOf(RoleKind kind, long revision)
    {
        var next = new Peer { Instance = Name, Session = 2, Address = $"http://{Name}" };
        var role = new Role { Shard = Name, Kind = kind, Revision = revision, Generation = 1, Next = next };
        return RoleMessages.ToAssignment(Role.Parser.ParseFrom(role.ToByteArray()));
    }

    private static async Task ServeAsync(HostShell shell, ShardId shard, CancellationToken cancellationToken)
    {
        var result = await shell.AdmitAsync(new(shard), TtlMs, cancellationToken).ConfigureAwait(false);
        if (result.Kind == AdmitKind.Serve)
            shell.Leave(shard, result.Admission);
    }
}
