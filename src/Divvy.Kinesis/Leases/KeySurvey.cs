using Divvy.Core.Streams;
using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Leases;

/// <summary>Asks the service what <see cref="LeaseKeyPlan"/> needs to know, unless the leases say it all.</summary>
/// <param name="Application">For messages.</param>
/// <param name="Streams">What it reads.</param>
/// <param name="Source">Where streams are asked for.</param>
/// <param name="Original">The stream that plain keys are of; null: it is found out.</param>
internal sealed record KeySurvey(
    string Application, IReadOnlyList<StreamIdentity> Streams, IShardSource Source, string? Original)
{
    /// <exception cref="LeaseStoreException">The leases cannot be used; says what to do.</exception>
    public async Task<LeaseKeyPlan> PlanAsync(
        IReadOnlyList<StreamLease> leases, LeaseKeyFormat format, CancellationToken cancellationToken)
    {
        var keys = format == LeaseKeyFormat.MultiStream ? new LeaseKeys(Streams, null) : LeaseKeys.Fresh(Streams);
        if (leases.All(lease => keys.StreamOf(lease.Key) is not null))
            return new LeaseKeyPlan(keys, []);
        var seen = new List<SeenStream>();
        foreach (var stream in Streams)
        {
            var created = await Source.GetCreationTimeAsync(stream.Name, cancellationToken).ConfigureAwait(false);
            var shards = await Source.ListShardsAsync(stream.Name, cancellationToken).ConfigureAwait(false);
            seen.Add(new SeenStream(stream, shards, created?.ToUnixTimeSeconds()));
        }

        var plan = LeaseKeyPlan.Of(seen, leases, format, Original);
        return plan.Refusal is null
            ? plan
            : throw new LeaseStoreException($"application {Application}: {plan.Refusal}");
    }
}
