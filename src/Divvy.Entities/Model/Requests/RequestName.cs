using Divvy.Records;

namespace Divvy.Entities;

/// <summary>Identifies an HTTP request with an idempotency key, and all its repeats.</summary>
/// <param name="Record">The digest of the caller and the key, which is the key of the request's record.</param>
/// <param name="Former">The text from which instances without request records derive the names of receipts. It tells
/// callers apart only by their user name.</param>
internal sealed record RequestName(string Record, string Former)
{
    public static RequestName Of(string caller, string key, string former) =>
        new(ValueNames.Digest($"{caller.Length}/{caller}/{key}"), former);
}
