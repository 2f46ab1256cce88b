using Divvy.Access.Audit;
using Divvy.Client.Etcd;
using Divvy.Coordination.Doctor;
using Divvy.Coordination.History;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Reports;
using Divvy.Coordination.Steps;
using Divvy.Core.Identity;
using Divvy.Ownership.Containment;
using Divvy.Ownership.Control;
using Divvy.Ownership.Health;
using Divvy.Ownership.Listing;
using Divvy.Ownership.Routing;
using Divvy.Ownership.Sessions;
using Divvy.Ownership.Streams;

namespace Divvy.Coordination.Admin;

/// <summary>What the admin API uses.</summary>
internal sealed record AdminServices
{
    public required CoordinationOptions Options { get; init; }

    public required IEtcdClient Store { get; init; }

    public required StoreLayout Layout { get; init; }

    public required StoreMirror Mirror { get; init; }

    public required StepCommitter Committer { get; init; }

    public required CrashStore Crashes { get; init; }

    public required HealthWatch Health { get; init; }

    public required ListedShards Listed { get; init; }

    public required ReportExchange Reports { get; init; }

    public required ClusterHistory History { get; init; }

    public required CompactionMonitor Compaction { get; init; }

    public required SessionHub Sessions { get; init; }

    public required RoutingPublisher Routers { get; init; }

    public required ControllerHost Controllers { get; init; }

    public required AuditStore Audit { get; init; }

    public required TimeProvider Time { get; init; }

    public OwnerClient Owners { get; init; } = new();

    /// <summary>A node's clause about a second cluster among its peers; null: there is none.</summary>
    public string? Conflict { get; set; }

    /// <summary>Given a namespace, and whether it was just told to grow, waits until its configuration survives a
    /// crash. Null: it does once the store has it.</summary>
    public Func<string, bool, CancellationToken, Task>? WaitUntilSaved { get; set; }

    /// <exception cref="AdminException">404, naming those that exist.</exception>
    public NamespaceSnapshot Find(string name)
    {
        var snapshot = Mirror.Current;
        if (snapshot.Revision == Revision.None)
            throw new AdminException(503, "Not ready", "this server has not read its store yet; see its log");
        if (Mirror.StoreWentBack)
            throw new AdminException(503, "Not ready", StoreMirror.WentBackCause);
        return snapshot.Find(name) ?? throw AdminException.NotFound(UnknownNamespace.Message(name, snapshot));
    }

    /// <summary>Waits until this server sees what was written, so that the next request does too.</summary>
    public Task SeeAsync(long revision, CancellationToken cancellationToken) =>
        Mirror.WaitForAsync(new Revision(revision), cancellationToken);
}
