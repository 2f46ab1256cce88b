using System.Collections.Immutable;
using Divvy.Client.Etcd;
using Divvy.Consensus.Raft;
using Divvy.Coordination;
using Divvy.Node.Clustering;
using Divvy.Node.Life;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Simulation.Distribution;
using Divvy.Simulation.Network;
using Divvy.Simulation.Stores;
using Divvy.Simulation.World;
using Divvy.Store;
using Divvy.Store.Disk;
using Divvy.Store.Node;
using Divvy.Store.Replication;
using Divvy.Store.Wal;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Nodes;

/// <summary>The outside of one process of a node.</summary>
internal sealed class SimNodeWorld(NodeRun run, NodeMachine machine, SimProcess process) : INodeWorld
{
    public ProcessLogs Logs { get; } = new(process, run.Report);

    public TimeProvider Time => process.Clock;

    public Random Random { get; } = Distribution.ProcessRandom.Of(process);

    public ILogger Logger => Logs;

    public IDisk? Disk { get; } = machine.NeverMember ? null : machine.RecordDisk.Mount(process, "node");

    public bool HoldsMember => machine.HoldsMember;

    public void DiscardMember()
    {
        run.Report.Count("members discarded");
        machine.MemberDisk.Replace();
        machine.IsForked = false;
    }

    public Task<NodeServer> OpenAsync(EmbeddedStoreOptions store, CancellationToken cancellationToken)
    {
        var member = Open(store with
        {
            Wal = new WalOptions { SegmentSize = 64 << 10 },
            SnapshotBytes = 64 << 10,
            OffersValueTables = () => run.World.Now >= run.ValueTablesFrom,
        });
        run.Opened(process.Name, member.ClusterId);
        if (machine.NeverMember)
            run.Report.Violated("memberless", $"{machine.Name} must never take a member, and has opened one");
        if (machine.IsForked && run.Machines.Contains(machine))
            _ = WatchForkAsync(member);
        if (!machine.IsForked && !machine.WentBack)
            _ = WatchRejectionAsync(member);
        var services = new RpcServices();
        member.MapInternalTo(services);
        var reach = new EtcdClientOptions
        {
            Endpoints = [new Uri("http://store")],
            Channels = _ => new InProcessChannel(services, Time),
            Dice = Random,
        };
        var client = new EtcdClient(reach, Time, Logs);
        var options = new CoordinationOptions
        {
            ServerId = process.Name,
            SessionTtl = TimeSpan.FromSeconds(4),
            ControllerTtl = TimeSpan.FromSeconds(2),
            CompactAfterBytes = 16 << 10,
            WriteDirectly = member.CreateWriter(),
            ValueTables = member.CreateValueTables(),
            KeysPerMove = 2,
            RandomBytes = Distribution.ProcessRandom.KeysOf(process),
        };
        var server = new CoordinationServer(options, client, Time, Logs);
        return Task.FromResult(new NodeServer(member, server, async () =>
        {
            await server.StopAsync(CancellationToken.None);
            await member.DisposeAsync();
            await client.DisposeAsync();
        }));
    }

    public Task WaitForAdmissionAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void UseSecret(string secret)
    {
        // The simulated network has no TLS.
    }

    public Task<NodeAnswer?> GreetAsync(string address, NodeCard own, CancellationToken cancellationToken)
    {
        const int bytes = 500;
        var answered = new TaskCompletionSource<NodeAnswer?>(TaskCreationOptions.RunContinuationsAsynchronously);
        run.Network.Send(process, address.Split(':')[0], bytes, Arrive, () => answered.TrySetResult(null));
        return answered.Task.WaitAsync(cancellationToken);

        void Arrive(SimProcess other)
        {
            var answer = run.Network.ListenerOf<NodeLoop>(other)?.Answer(own);
            run.Network.Send(other, process.Name, bytes, _ => process.Deliver(() => answered.TrySetResult(answer)));
        }
    }

    public void Serve(RpcServices services) => run.Network.Listen(process, services);

    public IRpcChannel Connect(string address) => new SimChannel(run.Network, process, address.Split(':')[0]);

    private async Task WatchForkAsync(EmbeddedStore member)
    {
        await member.Ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (member.Ready.IsCompletedSuccessfully && machine.IsForked)
            run.Report.Violated("forks", $"{machine.Name} serves a history that is not the cluster's");
    }

    /// <summary>A node would recover by itself, and so hide what lost its log.</summary>
    private async Task WatchRejectionAsync(EmbeddedStore member)
    {
        if (await member.Failed is MemberRejectedException rejected && !machine.IsForked)
            run.Report.Violated("raft", $"{machine.Name} has its own disk, and is told that {rejected.Message}");
    }

    private EmbeddedStore Open(EmbeddedStoreOptions options)
    {
        var platter = machine.MemberDisk;
        Action<Message> sent = run.Raft.Sent;
        if (machine.IsForked)
            sent = static _ => { };
        var snapshots = platter.Mount(process, StoreMember.SnapshotFolder);
        return EmbeddedStore.OpenIn(options, new MemberEnvironment
        {
            Disks = MemberDisks.Of(platter.Mount(process, StoreMember.LogFolder), snapshots),
            Transport = identity => new SimPeerTransport(
                run.Network, process, new NodeId(identity.MemberId), snapshots, sent),
            Clock = Time,
            Grace = () => run.Overloads.ExpectedPause(machine.Name),
            Loops = new SimWorkLoops(
                process, loop => loop == "divvy log" ? platter.SyncTime() : TimeSpan.FromMicroseconds(20))
            {
                Hangs = loop => loop == "divvy log" && platter.Faults.IsHung,
            },
            Salt = run.Random.Next(),
            Observer = machine.IsForked ? new ForkObserver(machine) : run.Raft.Observe(process.Name),
        });
    }

    /// <summary>A leader's snapshot ends a fork too.</summary>
    private sealed class ForkObserver(NodeMachine machine) : IReplicaObserver
    {
        public void Leads(Term term, EntryId end)
        {
        }

        public void Applied(ImmutableArray<Entry> entries)
        {
        }

        public void Installed(EntryId snapshot) => machine.IsForked = false;
    }
}
