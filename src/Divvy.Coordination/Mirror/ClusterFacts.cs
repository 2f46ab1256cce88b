using System.Globalization;
using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Core.Identity;

namespace Divvy.Coordination.Mirror;

/// <summary>The keys of the store that belong to no namespace.</summary>
/// <param name="Id">Names the cluster; empty: it has no name yet.</param>
/// <param name="Floor">What generations were last raised to.</param>
/// <param name="Restore">The mark of a restore whose generations are not raised yet; null: there is none.</param>
internal sealed record ClusterFacts(string Id, RaisedFloor Floor, (Revision Marked, long Above)? Restore)
{
    public static readonly ClusterFacts None = new("", default, null);

    /// <summary>These facts after a key was written, or deleted if <paramref name="value"/> is null.</summary>
    public ClusterFacts With(StoreLayout layout, string key, Kv? value)
    {
        if (key == layout.ClusterId)
            return this with { Id = StoreLayout.IsName(value?.Text) ? value!.Text : "" };
        if (key == layout.GenerationFloor)
            return this with { Floor = value is null ? default : new(new(NumberIn(value)), new(value.ModRevision)) };
        return key == layout.Restored
            ? this with { Restore = value is null ? null : (new Revision(value.ModRevision), NumberIn(value)) }
            : this;
    }

    private static long NumberIn(Kv value) =>
        long.TryParse(value.Value.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
