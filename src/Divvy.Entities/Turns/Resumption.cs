using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Entities;

/// <summary>Finishes the interrupted turn of an entity, in the place of the turn that has found its
/// <see cref="BegunMark"/> (E33 in docs/design/entities.md).</summary>
internal sealed class Resumption(EntityContext context, OpenShard shard, TurnRunner turns)
{
    private readonly WorkSources sources = new(context, shard);

    /// <summary>Returns when the mark is gone.</summary>
    /// <exception cref="ShardStoreException">It is not, and the finder must not run.</exception>
    public async Task RunAsync(Ticket place, Activation activation, CancellationToken cancellationToken)
    {
        var finder = place.Turn;
        if (finder.Caller.Shard is null)
        {
            // A move waits only for requests, and the scheduler sends one.
            ((EntityShard)shard.Worker!).Scheduler.Add(BegunMark.KeyOf(finder), 0);
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "The entity has an interrupted turn.");
        }

        if (await FindSourceAsync(finder, cancellationToken).ConfigureAwait(false) is not { } source)
        {
            if (BegunMark.HasExpired(finder))
                EntityLog.JournalExpired(context.Log, finder.Type, finder.Key);
            await ReleaseAsync(finder).ConfigureAwait(false);
            return;
        }

        var resumed = turns.NewTurn(finder.Type, finder.Key, source, new(finder.Caller.Shard, default));
        resumed.IsResumed = true;
        try
        {
            await turns.StartAsync(resumed, (place, activation), default).ConfigureAwait(false);
            await resumed.FlushAsync().ConfigureAwait(false);
        }
        catch (ShardStoreException failure)
            when (failure.Failure == ShardStoreFailure.Overloaded && !source.IsCall
                && finder.Source is not ResumeSource)
        {
            // Its outbox is full, and may wait for the finder. Stored work runs again later.
            await ReleaseAsync(finder).ConfigureAwait(false);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Does the same for a read, which cannot run a turn in its own place. It is served anyway if writes are
    /// not possible.</summary>
    public async Task RunForReadAsync(EntityTurn read, CancellationToken cancellationToken)
    {
        try
        {
            var turn = turns.NewTurn(read.Type, read.Key, new ResumeSource(isCall: true), read.Caller);
            await turns.RunAsync(turn, cancellationToken).ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (LacksRoom(failure) || shard.AreWritesPaused)
        {
            read.IgnoresBegunMark = true;
        }
    }

    private static bool LacksRoom(ShardStoreException failure) =>
        failure.Failure is ShardStoreFailure.Full or ShardStoreFailure.Overloaded or ShardStoreFailure.TooLarge;

    private async Task<ITurnSource?> FindSourceAsync(EntityTurn finder, CancellationToken cancellationToken)
    {
        if (BegunMark.Read(finder) is not var (request, mark))
            return null;
        if (request.Call is { } call)
        {
            var isAwaited = (finder.Source as CallSource)?.IsAttemptOf(call) == true;
            var arguments = Place.IdOf(PlaceKind.Arguments, finder.Type, call.Invocation.Method);
            return new CallSource(request)
            {
                SeedOfFormerRun = mark.Seed,
                MayBeUnheard = !isAwaited,
                IsMisread = context.Transport.Shapes.Hosted?.Misreads(mark.Build, arguments) == true,
            };
        }

        if (request.Delivery is not { } delivery)
            return await sources.OfValueAsync(finder.Key, request.Fire, cancellationToken).ConfigureAwait(false);
        // While its journal exists, the message has been neither applied nor parked, so no mark can be missing.
        delivery.SentMs = context.NowMs;
        return await sources.OfMessageAsync(delivery, 0, delivery.Sender.Digest, cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task ReleaseAsync(EntityTurn finder)
    {
        if (shard.Write(finder.Key, transaction => BegunMark.Remove(finder, transaction)) is { } batch)
            await shard.ConfirmAsync(batch, finder.Key, default).ConfigureAwait(false);
    }
}
