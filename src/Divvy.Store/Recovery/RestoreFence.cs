using System.Text;
using Divvy.Consensus.Mvcc;

namespace Divvy.Store.Recovery;

/// <summary>Ends the sessions in a state that has gone back in time, and marks it as restored (R21 of
/// docs/design/handoff.md).</summary>
/// <remarks>Members restore one backup at different times and must get the same state, so nothing here reads a clock.
/// The first server that finds the mark raises the generations. Only this class and <see cref="StoredNamespace"/> know
/// the servers' keys; a store without them is left as it is.</remarks>
internal static class RestoreFence
{
    private const string Root = "/shard-distributor/";

    public static void Apply(MvccStore store, long bumpRevision, IRestorePause? pause = null)
    {
        var spaces = StoredNamespace.FindAll(store);
        foreach (var space in spaces)
        {
            foreach (var session in store.Range(new RangeOperation(space.Sessions)).Records)
                Run(new LeaseRevokeCommand(session.Lease));
            if (pause is null)
                continue;
            var settings = space.Settings;
            Run(new PutOperation(settings.Key, pause.Pause(space.Name, settings.Value.Span, store.Revision)));
            VisitValues(store, space, pause);
        }

        foreach (var prefix in spaces.Select(space => space.Prefix).Distinct())
        {
            Run(new PutOperation(Bytes($"{prefix}{Root}restored"), Bytes("0")));
            // The copy is another cluster than the original, which may still run.
            Run(new DeleteRangeOperation(KeyRange.Single(Bytes($"{prefix}{Root}cluster"))));
        }

        if (bumpRevision > 0)
            store.BumpRevision(bumpRevision, Bytes($"{Root}revision-bump"));

        void Run(MvccCommand command) => store.Apply(store.AppliedIndex + 1, command);
    }

    private static void VisitValues(MvccStore store, StoredNamespace space, IRestorePause pause)
    {
        var pathStart = space.ValuePrefixLength;
        foreach (var value in store.Range(new RangeOperation(space.Values)).Records)
            pause.Visit(space.Name, Encoding.UTF8.GetString(value.Key.Span[pathStart..]), value.Value);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
