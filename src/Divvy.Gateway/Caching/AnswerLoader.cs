using System.Net;
using Divvy.Client.Http;
using Divvy.Gateway.Copies;
using Divvy.Gateway.Instances;
using Divvy.Gateway.Problems;

namespace Divvy.Gateway.Caching;

/// <summary>Sends a read to its owner. A response that may be shared is read into memory; any other is left for the
/// caller whose request it was.</summary>
/// <param name="owners">Sends requests to the owners of their keys.</param>
/// <param name="copies">Asks for cache leases.</param>
/// <param name="load">The requests in flight to each instance.</param>
/// <param name="resources">Learns from each response.</param>
/// <param name="maxBytes">Larger bodies are not shared.</param>
/// <param name="time">The clock.</param>
internal sealed class AnswerLoader(
    HttpMessageInvoker owners,
    CopyAgent copies,
    InstanceLoad load,
    ResourceRegistry resources,
    int maxBytes,
    TimeProvider time)
{
    /// <summary>A body that takes longer is a stream.</summary>
    private static readonly TimeSpan BodyPatience = TimeSpan.FromSeconds(2);

    /// <summary>The other callers try once more together.</summary>
    private static readonly LoadedValue<StoredAnswer> Retry =
        LoadedValue<StoredAnswer>.NotShared with { IsWorthRepeating = true };

    /// <param name="miss">The read.</param>
    /// <param name="isRefresh">Its identity had a shareable response before. Such a load serves many callers, so no
    /// limit rejects it; callers can cause any number of other loads.</param>
    /// <param name="cancellationToken">Canceled when nobody waits for the load any more.</param>
    public async Task<LoadedValue<StoredAnswer>> LoadAsync(
        CacheMiss miss, bool isRefresh, CancellationToken cancellationToken)
    {
        var read = miss.Read;
        InstanceLoad.Counter? place = null;
        if (isRefresh)
            miss.RemoveConditions();
        else if (read.Route.Owner is { } owner && (place = load.TryEnter(owner.Instance)) is null)
            return LoadedValue<StoredAnswer>.NotShared;
        HttpResponseMessage? own = null;
        try
        {
            if (!read.TryLoad(isRefresh))
                return LoadedValue<StoredAnswer>.NotShared;
            await copies.AskAsync(miss.Request, read.Route.Address, read.TimeToLive).ConfigureAwait(false);
            var sent = time.GetTimestamp();
            own = await owners.SendAsync(miss.Request, cancellationToken).ConfigureAwait(false);
            var loaded = await ReadAsync(miss, own, sent, cancellationToken).ConfigureAwait(false);
            if (loaded.Value is null)
            {
                miss.Keep(own);
                own = null;
            }
            return loaded;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or ForwardingException)
        {
            return new LoadedValue<StoredAnswer>(null, 0, TimeSpan.Zero)
            {
                Failure = failure,
                // What took until the deadline would take as long again.
                IsWorthRepeating = failure is not (ShardDeadlineException or ForwardingException),
            };
        }
        finally
        {
            own?.Dispose();
            place?.Leave();
        }
    }

    private async Task<LoadedValue<StoredAnswer>> ReadAsync(
        CacheMiss miss, HttpResponseMessage response, long sent, CancellationToken cancellationToken)
    {
        var policy = ReusePolicy.Of(response, miss.Id.Resource.HasCredentials, time.GetUtcNow());
        if (policy.Obstacle is { } obstacle)
        {
            if (response.StatusCode < HttpStatusCode.InternalServerError)
                return NotShared(miss, obstacle);
            // An overloaded owner needs collapsed requests most, so its errors do not lead to a bypass.
            miss.Obstacle = obstacle;
            return Retry;
        }
        var id = miss.IdUnder(policy.Rule);
        if (response.StatusCode == HttpStatusCode.NotModified)
        {
            // The next load of this identity is sent without conditions.
            resources.Shared(id, TimeSpan.Zero);
            return Retry;
        }
        var body = await ReadAheadStream.TryReadAsync(response, maxBytes, BodyPatience, time, cancellationToken)
            .ConfigureAwait(false);
        if (body is null)
            return NotShared(miss, "the responses are streams or larger than MaxAnswerBytes");
        if (response.TrailingHeaders.NonValidated.Count > 0)
            return NotShared(miss, "the responses have trailers");
        var timeToLive = policy.TimeToLive(time.GetElapsedTime(sent), miss.Read.TimeToLive);
        if (timeToLive <= TimeSpan.Zero)
            return NotShared(miss, ReusePolicy.Stale);
        resources.Shared(id, timeToLive);
        var answer = miss.Loaded = new StoredAnswer(id, response, body, time.GetUtcNow())
        {
            RequestedAt = sent,
            InitialAge = policy.Age,
        };
        var grant = copies.Read(response, miss.Read.Route.Address);
        return new LoadedValue<StoredAnswer>(answer, answer.Size, grant.MayKeep ? timeToLive : TimeSpan.Zero)
        {
            Lease = grant.Lease,
            IsUnlent = !grant.MayKeep,
        };
    }

    private LoadedValue<StoredAnswer> NotShared(CacheMiss miss, string obstacle)
    {
        miss.Obstacle = obstacle;
        resources.NotShared(miss.Id.Resource, obstacle);
        return LoadedValue<StoredAnswer>.NotShared;
    }
}
