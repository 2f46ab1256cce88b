using System.Globalization;

namespace Divvy.Coordination.History.Views;

/// <summary>A shard, an instance or a namespace whose requests are failing now.</summary>
/// <param name="Shard">Null: no single shard stands out.</param>
/// <param name="Instance">Null: the requests reach no owner.</param>
/// <param name="Requests">All requests in the last seconds, including the failed ones.</param>
/// <param name="Failures">The failed requests.</param>
internal sealed record FailingView(string? Shard, string? Instance, long Requests, long Failures)
{
    public string Describe(string space)
    {
        var place = (Shard is null ? "" : $"to shard {Shard} ") + (Instance is null ? "" : $"at {Instance} ");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{100.0 * Failures / Requests:0.#}% of the requests {place}in {space} fail");
    }
}
