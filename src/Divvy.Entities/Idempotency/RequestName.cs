using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Identifies an HTTP request with an idempotency key, and all its repeats.</summary>
/// <param name="Record">The digest of the caller and the key, which is the key of the request's record.</param>
/// <param name="Former">The text from which instances without request records derive the names of receipts. It tells
/// callers apart only by their user name.</param>
internal sealed record RequestName(string Record, string Former)
{
    /// <summary>The key of its record in version 0.3.0. Receipts have this one, because they stand in for a record
    /// that could not be kept, and a repeat must find them whichever name it has chosen.</summary>
    public string Scoped { get; } = Record;

    /// <summary>What its call has if its endpoint keeps its keys at an entity (E37).</summary>
    public Once? AtEntity { get; init; }

    public static RequestName Of(string caller, string key, string former) =>
        new(ValueNames.Digest($"{caller.Length}/{caller}/{key}"), former);
}
