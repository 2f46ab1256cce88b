namespace Divvy.Consensus.Mvcc;

/// <summary>Applies the commands of value tables.</summary>
internal static class ValueCommands
{
    /// <summary>A moved value counts twice against the quota until its key is compacted, so steps are small.</summary>
    private const int MaxMovedBytes = 1 << 20;

    /// <summary>How many values share a revision when they become keys again.</summary>
    private const int ValuesPerRevision = 1000;

    public static TxnResult Write(KeySpace keys, WriteValuesCommand write)
    {
        keys.BeginRevision();
        keys.Counters.Transactions++;
        if (keys.Tables.Find(write.Prefix.Span) is not { IsComplete: true } table || !PassesFence(keys, write))
            return new TxnResult(MvccOutcome.Ok, keys.Revision, Succeeded: false, [], []);

        keys.Put(new PutOperation(write.StampKey, write.Stamp));
        var puts = 0;
        foreach (var (key, content) in write.Changes)
        {
            if (content is null)
            {
                table.Remove(key.Span);
                continue;
            }

            table.Set(key.Span, content.Value);
            puts++;
        }

        keys.Counters.Puts += puts;
        keys.Counters.Deletes += write.Changes.Length - puts;
        keys.EndRevision();
        table.NoteChanges(keys.Revision);
        return new TxnResult(MvccOutcome.Ok, keys.Revision, Succeeded: true, [], []);
    }

    /// <summary>The keys are deleted as by any transaction, so history, exports and hashes need no exception.</summary>
    public static MoveValuesResult Move(KeySpace keys, MoveValuesCommand move)
    {
        keys.BeginRevision();
        var table = keys.Tables.GetOrAdd(move.Prefix.Span);
        var values = table.IsComplete ? [] : TakeNext(keys, table, move.MaxKeys);
        foreach (var record in values)
            keys.Put(new PutOperation(record.Key, record.Value));
        keys.EndRevision();
        return new MoveValuesResult(keys.Revision, values.Count, values.Sum(record => record.Value.Length));
    }

    /// <summary>Turns all values into keys again, outside any log.</summary>
    public static void Dissolve(KeySpace keys)
    {
        var walk = keys.Tables.Walk(KeyRange.From(default));
        keys.Tables.Clear();
        for (var hasMore = walk?.MoveNext() == true; hasMore;)
        {
            keys.BeginRevision();
            for (var count = 0; hasMore && count < ValuesPerRevision; count++)
            {
                var record = walk!.ToRecord();
                keys.Put(new PutOperation(record.Key, record.Value));
                hasMore = walk.MoveNext();
            }

            keys.EndRevision();
        }
    }

    private static bool PassesFence(KeySpace keys, WriteValuesCommand write) =>
        keys.Live(write.RecordKey)?.ModRevision == write.RecordRevision
        && keys.Live(write.StampKey)?.Value.Span.SequenceCompareTo(write.Stamp.Span) < 0;

    /// <summary>Only live keys count towards the limit, because members differ in the deleted ones that they have
    /// already compacted.</summary>
    private static List<KeyRecord> TakeNext(KeySpace keys, ValueTable table, int maxKeys)
    {
        List<KeyRecord> values = [];
        var walk = new KeyWalk(keys.Index, KeyRange.From(table.MoveFrom));
        var seen = 0;
        var bytes = 0;
        table.MoveFrom = [];
        while (walk.MoveNext() && walk.Current.ToKey().AsSpan().StartsWith(table.Keys.Prefix))
        {
            if (walk.Current.ToHistory().Live is not { } live)
                continue;
            if (seen == maxKeys || bytes >= MaxMovedBytes)
            {
                table.MoveFrom = live.History.Key;
                break;
            }

            seen++;
            if (keys.Tables.Locate(live.Key.Span) is null)
                continue;
            values.Add(live);
            bytes += live.Value.Length;
        }

        return values;
    }
}
