namespace Divvy.Coordination.Monitoring;

/// <summary>What PostgreSQL says about itself, at most a minute ago.</summary>
/// <param name="Owner">The name of the cluster that holds the namespace's lease.</param>
/// <param name="Connections">All connections to the database server.</param>
/// <param name="MaxConnections">Their limit.</param>
/// <param name="Bytes">The size of the table of values with its indexes.</param>
/// <param name="LiveRows">An estimate of its rows.</param>
/// <param name="DeadRows">An estimate of the versions that a vacuum has not removed yet.</param>
/// <param name="Replicas">The connected replicas.</param>
/// <param name="IsSynchronous">Whether a commit waits for a replica.</param>
internal sealed record DatabaseView(
    string Owner,
    long Connections,
    long MaxConnections,
    long Bytes,
    long LiveRows,
    long DeadRows,
    long Replicas,
    bool IsSynchronous);
