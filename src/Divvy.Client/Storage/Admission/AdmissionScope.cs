using Divvy.Client.Storage.Leases;

namespace Divvy.Client.Storage;

/// <summary>What a verdict of the <see cref="ShapeGuard"/> holds for.</summary>
/// <param name="Session">The instance's session.</param>
/// <param name="Tenancy">The epoch and era of its database; null: the servers keep the record.</param>
internal sealed record AdmissionScope(long Session, Tenancy? Tenancy);
