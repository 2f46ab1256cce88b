using System.Globalization;
using System.Text;
using Divvy.Client.Hosting;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Distribution;

/// <summary>The application's side of shards: takes its time, fails now and then, hands over of which generation
/// its state is, and tells the books.</summary>
internal sealed class RecordingHandler(
    InstanceNode instance, OwnershipBook book, DistributionSettings settings, RunReport report) : IShardHandler
{
    private readonly SimRandom random =
        instance.Process.World.Fork($"handler {instance.Name} {instance.Process.Incarnation}");

    private readonly HandlerBook calls = new(instance.Name, book.LastServed, report);
    private readonly HandOverBook states = new(book, report);

    /// <summary>Of what it holds: which generation has changed it last.</summary>
    private readonly SortedDictionary<ShardId, Generation> newest = [];

    private readonly HashSet<(ShardId, Generation)> inherited = [];

    /// <summary>Requests change what it holds from now on.</summary>
    public void Serves(ShardId shard, Generation generation)
    {
        newest[shard] = generation;
        states.Serves(shard, generation);
    }

    public async ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        calls.Prepares(shard.Shard);
        await SufferAsync(HandlerKind.PrepareAdd).ConfigureAwait(false);
        await TakeTimeAsync(cancellationToken).ConfigureAwait(false);
        if (random.Chance(settings.FailingLoads))
            throw new InvalidDataException($"{shard.Shard} cannot be loaded");
    }

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        Begins(shard);
        // A child whose move was cancelled after it had yielded is added again with its own state (R23).
        var resumes = state is not null && inherited.Contains((shard.Shard, shard.Generation));
        if (book.Calm is not null && book.IsHeir(shard.Shard, shard.Generation) && !resumes)
        {
            report.Violated(
                "hand-over", $"{instance.Name} got {shard.Shard} without what the shards left that it goes on with");
        }

        Generation? got = state is null ? null : GenerationOf(state);
        report.Count(state is null ? "adds from nothing" : "adds with a state");
        states.Takes(instance.Name, shard.Shard, shard.Generation, got);
        await SufferAsync(HandlerKind.Add).ConfigureAwait(false);
        newest[shard.Shard] = got ?? book.LastServed(shard.Shard);
        await TakeTimeAsync(cancellationToken).ConfigureAwait(false);
        calls.Added(shard.Shard, shard.Generation);
    }

    public async ValueTask InheritAsync(
        ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken)
    {
        Begins(shard);
        report.Count("shards taken up from others");
        foreach (var one in former)
        {
            states.Takes(
                instance.Name, one.Shard, one.Generation, one.State is null ? null : GenerationOf(one.State));
        }

        await SufferAsync(HandlerKind.Add).ConfigureAwait(false);
        newest[shard.Shard] = book.LastServed(shard.Shard);
        await TakeTimeAsync(cancellationToken).ConfigureAwait(false);
        inherited.Add((shard.Shard, shard.Generation));
        calls.Added(shard.Shard, shard.Generation);
    }

    public async ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        await TakeTimeAsync(cancellationToken).ConfigureAwait(false);
        await SufferAsync(HandlerKind.PrepareDrop).ConfigureAwait(false);
        var has = newest[shard.Shard];
        calls.Yielded(shard.Shard);
        var text = has.Value.ToString(CultureInfo.InvariantCulture);
        return new HandOver(Encoding.ASCII.GetBytes(text));
    }

    public async ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        calls.Drops(shard.Shard);
        await SufferAsync(HandlerKind.Drop).ConfigureAwait(false);
        await TakeTimeAsync(cancellationToken).ConfigureAwait(false);
    }

    private void Begins(ShardContext shard)
    {
        book.MayBegin(instance, shard.Shard, shard.Generation);
        book.Keys.Begins(instance.Name, shard.Shard, shard.Range);
        calls.Adds(shard.Shard, shard.Generation);
    }

    private Task SufferAsync(HandlerKind kind) => instance.Sickness?.SufferAsync(kind) ?? Task.CompletedTask;

    private static Generation GenerationOf(HandOver state) =>
        new(long.Parse(state.State.Span, NumberStyles.None, CultureInfo.InvariantCulture));

    private async ValueTask TakeTimeAsync(CancellationToken cancellationToken)
    {
        var most = book.IsStormy && random.Chance(settings.Dawdling) ? DistributionSettings.Dawdle : settings.Loading;
        if (most > TimeSpan.Zero)
        {
            await Task.Delay(random.Between(TimeSpan.Zero, most), instance.Process.Clock, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
