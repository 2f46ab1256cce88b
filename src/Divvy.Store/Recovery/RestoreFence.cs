using System.Text;
using Divvy.Consensus.Mvcc;

namespace Divvy.Store.Recovery;

/// <summary>Ends the sessions in a state that has gone back in time, and marks it as restored (R21 of
/// docs/design/handoff.md).</summary>
/// <remarks>Members restore one backup at different times and must get the same state, so nothing here reads a clock.
/// The first server that finds the mark raises the generations. This is the only code of the store that knows the
/// servers' keys; a store without them is left as it is.</remarks>
internal static class RestoreFence
{
    private const string Root = "/shard-distributor/";
    private const string Namespaces = Root + "namespaces/";

    public static void Apply(MvccStore store, long bumpRevision, IRestorePause? pause = null)
    {
        var spaces = (
            from record in store.Range(new RangeOperation(KeyRange.From(default))).Records
            where record.Key.Span.IndexOf("/shard-distributor/namespaces/"u8) >= 0
            let parts = Encoding.UTF8.GetString(record.Key.Span).Split(Namespaces, 2)
            where !parts[1].Contains('/') && !parts[0].Contains("/values/", StringComparison.Ordinal)
            select (Prefix: parts[0], Name: parts[1], Settings: record)).ToList();
        foreach (var (prefix, name, settings) in spaces)
        {
            // '0' follows '/'.
            var sessions = KeyRange.Interval(Bytes($"{prefix}/services/{name}/"), Bytes($"{prefix}/services/{name}0"));
            foreach (var session in store.Range(new RangeOperation(sessions)).Records)
                Run(new LeaseRevokeCommand(session.Lease));
            if (pause is null)
                continue;
            Run(new PutOperation(settings.Key, pause.Pause(name, settings.Value.Span, store.Revision)));
            VisitValues(store, $"{prefix}/values/{name}", name, pause);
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

    private static void VisitValues(MvccStore store, string root, string space, IRestorePause pause)
    {
        var first = Bytes($"{root}/");
        foreach (var value in store.Range(new RangeOperation(KeyRange.Interval(first, Bytes($"{root}0")))).Records)
            pause.Visit(space, Encoding.UTF8.GetString(value.Key.Span[first.Length..]), value.Value);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
