using System.Net.Mime;
using Divvy.Client.Http;
using Divvy.Client.Routing;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Tells the answers of a shard host that ran nothing from those of the application behind it.</summary>
internal static class HostAnswer
{
    /// <summary>421 of a host: a problem document that names the instance.</summary>
    public static bool IsMisdirected(HttpResponseMessage response) =>
        HttpAttempt.OutcomeOf(response) == AttemptOutcome.Misdirected
        && response.Headers.Contains(ShardHeaders.Instance)
        && response.Content.Headers.ContentType?.MediaType == MediaTypeNames.Application.ProblemJson;
}
