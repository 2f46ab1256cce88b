namespace Divvy.Streams.Consuming;

/// <summary>Where the leases of an application are kept.</summary>
public enum LeaseStoreKind
{
    /// <summary>In the Java KCL's DynamoDB table, which every worker polls for leases to take. Java KCL workers can
    /// share the table.</summary>
    Table,

    /// <summary>On the distributor, which assigns leases and notifies the workers without polling.</summary>
    Distributor,
}
