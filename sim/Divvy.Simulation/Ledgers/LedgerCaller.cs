using Divvy.Entities;
using Divvy.Simulation.Nodes;

namespace Divvy.Simulation.Ledgers;

/// <summary>What the application of one node does: calls, one subscription, and a worker for the stream. Every node is
/// such a worker, as if each had the lease.</summary>
internal sealed class LedgerCaller(NodeRun run, LedgerProcess process, LedgerBook book)
{
    private readonly LedgerEndpoint endpoint = new(run, process, book);
    private int inFlight;

    public async Task RunAsync()
    {
        process.Router.Start();
        process.Node.Process.Crashed += () => book.InFlight -= inFlight;
        process.Node.Watch(SubscribeAsync(run.Random.Pick(LedgerBook.Keys)));
        process.Node.Watch(ConsumeAsync());
        while (true)
        {
            await process.DelayAsync(run.Random.Pick([1, 1, 1, 100, 600]));
            if (book.IsOver || inFlight >= 4)
                continue;
            var key = run.Random.Pick(LedgerBook.Keys);
            process.Node.Watch(CountAsync(run.Random.Below(11) switch
            {
                < 2 => () => RerunAsync(key),
                < 4 => () => ReachOutAsync(key),
                4 => ArchiveAsync,
                _ => () => CallAsync(key),
            }));
        }
    }

    private async Task CountAsync(Func<Task> call)
    {
        inFlight++;
        book.InFlight++;
        LedgerProcess.Caller.Value = process.Node.Name;
        await call();
        if (!process.Node.IsUp)
            return;
        inFlight--;
        book.InFlight--;
    }

    /// <summary>Starts a request or turn that makes a call, or one that checks its isolation.</summary>
    private async Task RerunAsync(string key)
    {
        var ledger = process.Client.Get<Ledger>(key);
        // Calls that wait go only to later keys, so two chains never cross.
        var other = LedgerBook.Keys.SkipWhile(one => one != key).ElementAtOrDefault(1 + run.Random.Below(2));
        var kind = other is null ? run.Random.Below(3) : run.Random.Below(7);
        var operation = book.NextOperation();
        try
        {
            await (kind switch
            {
                0 => ledger.InspectAsync(),
                <= 2 => endpoint.RequestAsync(),
                3 => ledger.AskLaterAsync(other!, operation),
                _ => ledger.AskAsync(other!, operation, fails: kind == 4),
            });
        }
        catch (InvalidDataException)
        {
            run.Report.Count("keyed requests failed");
        }
        catch (EntityException failure)
        {
            run.Report.Count($"calls failed: {failure.Failure}");
            if (!failure.MayHaveRun && kind > 3)
                book.Denied("reruns", operation);
            // Every run of this code makes the same calls.
            if (failure.Message.Contains("An earlier run", StringComparison.OrdinalIgnoreCase))
                run.Report.Violated(kind > 2 ? "reruns" : "requests", failure.Message);
        }
    }

    /// <summary>Starts or cancels an effect, sends a message that fails, or changes a projected entity.</summary>
    private async Task ReachOutAsync(string key)
    {
        var till = process.Client.Get<Till>(key);
        var tally = process.Client.Get<Tally>(run.Random.Pick(OutsideWorld.TallyKeys));
        var operation = book.NextOperation();
        try
        {
            await (run.Random.Below(10) switch
            {
                < 3 => till.PayAsync(operation, run.Random.Pick([0, 0, 30, 30, 800, 3000]), fails: run.Random.Chance(0.1)),
                3 => till.CancelOldestAsync(),
                4 => till.AnnounceAsync(run.Random.Between(1, 3)),
                5 => till.LendAsync(run.Random.Pick(LedgerBook.Keys), operation),
                _ => tally.SetAsync(run.Random.Chance(0.3) ? 0 : operation),
            });
        }
        catch (EntityException failure)
        {
            run.Report.Count($"calls failed: {failure.Failure}");
        }
    }

    /// <summary>Changes a collection or deletes its entity, or sends more messages than a transaction has values.</summary>
    private async Task ArchiveAsync()
    {
        var random = run.Random;
        var archive = process.Client.Get<Archive>(random.Pick(Archive.Keys));
        var sender = process.Client.Get<Ledger>(random.Pick(LedgerBook.Keys));
        var receiver = random.Pick(LedgerBook.Keys);
        int[] keys = [.. Enumerable.Range(0, random.Between(1, 6)).Select(_ => random.Below(16))];
        try
        {
            await (random.Below(40) switch
            {
                0 => Task.WhenAll(sender.TellAsync(receiver, 100), sender.TellAsync(receiver, 1)),
                < 3 => archive.ClearAsync(),
                < 6 => Task.WhenAll(archive.ArmAsync(), archive.ArmAsync(), archive.DropAsync(), archive.RemoveAsync(keys)),
                < 8 => archive.DropAsync(),
                < 16 => archive.RemoveAsync(keys),
                _ => archive.PutAsync(keys, book.NextOperation(), fails: random.Chance(0.1)),
            });
        }
        catch (EntityException failure)
        {
            run.Report.Count($"calls failed: {failure.Failure}");
            if (failure.Failure is EntityFailure.Unreadable or EntityFailure.TooLarge)
                run.Report.Violated("collections", failure.Message);
        }
    }

    private async Task CallAsync(string key)
    {
        var (ledger, other, random) = (process.Client.Get<Ledger>(key), run.Random.Pick(LedgerBook.Keys), run.Random);
        var (operation, least, isCalm) = (book.NextOperation(), book.FloorOf(key), book.IsCalm);
        // Calls that wait go only to later keys, so two chains never cross.
        var kind = random.Below(11) is var drawn && drawn == 10 && string.CompareOrdinal(other, key) <= 0 ? 0 : drawn;
        var (timer, isKeyed) = ($"timer-{random.Below(2)}", random.Chance(0.2));
        try
        {
            await (kind switch
            {
                <= 3 => AddAsync(isKeyed ? ledger.WithIdempotencyKey($"{operation}") : ledger, fails: kind == 3),
                <= 5 => ReadAsync(),
                <= 7 => ledger.TellAsync(other, random.Between(1, 3)),
                8 => ledger.ArmAsync(timer, random.Pick([0, 3, 300, 4000, 25_000])),
                9 => ledger.DisarmAsync(timer),
                _ => ledger.VisitAsync([other, key]),
            });
            if (kind == 10)
                run.Report.Violated("cycles", $"a call from {key} through {other} to {key} succeeded");
        }
        catch (EntityException failure)
        {
            run.Report.Count($"calls failed: {failure.Failure}");
            if (!failure.MayHaveRun && kind <= 3 && (kind == 3 || !isKeyed))
                book.Rejected(key, operation);
            var isExpected = kind == 10 ? failure.Failure == EntityFailure.Cycle : kind == 3 && failure.Is<InvalidDataException>();
            var isQueueFull = failure.Failure == EntityFailure.Overloaded || failure.Is<FullQueueException>();
            if (isCalm && !isExpected && !isQueueFull)
                run.Report.Violated(kind == 10 ? "cycles" : "no call fails", failure.Message);
        }

        async Task AddAsync(EntityRef<Ledger> target, bool fails)
        {
            var waitMs = random.Pick([0, 0, 2, 20]);
            book.Returned(key, await target.AddAsync(operation, waitMs, fails), operation, least + 1);
            if (isKeyed)
                book.Returned(key, await target.AddAsync(operation, waitMs, fails), operation, least + 1);
        }

        async Task ReadAsync()
        {
            var last = await ledger.LastAsync();
            book.Returned(key, last[0], last[1], least);
        }
    }

    private async Task SubscribeAsync(string key)
    {
        long after = book.FloorOf(key);
        try
        {
            await foreach (var next in process.Client.Get<Ledger>(key).ReadEventsAsync(after))
            {
                book.Received(key, next, after);
                after = next.Sequence;
                run.Report.Count("events received");
            }
        }
        catch (EventGapException gap)
        {
            run.Report.Violated("events", $"a subscriber was at {after}, but {gap.Message}");
        }
    }

    private async Task ConsumeAsync()
    {
        while (true)
        {
            await process.DelayAsync(run.Random.Between(100, 2000));
            var batch = process.Client.CreateBatch<Ledger>(LedgerBook.Stream);
            var end = Math.Min(book.Records.Count, book.Checkpoint + run.Random.Between(5, 30));
            foreach (var (offset, (key, number)) in book.Records.Index().Take(book.Checkpoint..end))
                batch.Add(key, new(offset), ledger => ledger.Hear(LedgerBook.Stream, number));
            await batch.DeliverAsync();
            book.Checkpoint = Math.Max(book.Checkpoint, end);
        }
    }
}
