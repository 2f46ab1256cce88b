namespace Divvy.Client.Storage.Leases;

/// <summary>A state engine whose database records the cluster that uses it (docs/design/database.md).</summary>
internal interface ILeasedEngine
{
    INodeTable Leases { get; }

    IShapeTable Shapes { get; }
}
