using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>Keeps a request that has taken effect in part from responding that nothing has happened.</summary>
internal static class PartialEffects
{
    /// <summary>Whether the status of a failure says that the request has had no effect.</summary>
    public static bool AreHiddenBy(Exception failure) => StoreStatusPolicy.ResponseTo(failure)?.Status
        is not (null or StatusCodes.Status500InternalServerError or StatusCodes.Status504GatewayTimeout
            or StatusCodes.Status410Gone);

    /// <summary>The exception to throw instead.</summary>
    public static EntityException Report(Exception failure)
    {
        var error = $"A part of the request has taken effect; repeat it with the same key. {failure.SafeMessage()}";
        return new(error, EntityReply.Unknown(error), mayHaveRun: true, failure);
    }
}
