using Divvy.Simulation.World;

namespace Divvy.Simulation.Consumers;

/// <summary>The generated code and options of one application's processor.</summary>
internal sealed record ConsumerProgram
{
    /// <summary>What <c>ProcessAsync</c> does before it finishes its records.</summary>
    public required IReadOnlyList<ConsumerStep> Steps { get; init; }

    /// <summary>The period of a timer that checkpoints. Null: there is none.</summary>
    public required TimeSpan? Timer { get; init; }

    /// <summary>Whether the first batch starts the timer. Otherwise <c>InitializeAsync</c> does.</summary>
    public required bool StartsTimerInBatch { get; init; }

    /// <summary>Whether batches only fill a buffer, which the timer flushes before it checkpoints, under a lock.</summary>
    public required bool Buffers { get; init; }

    public required TimeSpan? AutoCheckpoint { get; init; }

    public required bool SkipsPoison { get; init; }

    public required bool CheckpointsAtShutdown { get; init; }

    /// <summary>The probability of what a step does only sometimes.</summary>
    public required double Mishaps { get; init; }

    public required TimeSpan LongestWait { get; init; }

    public required int BatchLimit { get; init; }

    /// <summary>Whether its last record must be checkpointed in the end.</summary>
    public bool CheckpointsEverything =>
        Timer is not null || AutoCheckpoint == TimeSpan.Zero || Steps.Contains(ConsumerStep.Checkpoint);

    public static ConsumerProgram Draw(SimRandom random)
    {
        var buffers = random.Chance(0.15);
        ConsumerStep[] possible = buffers ? [ConsumerStep.Wait, ConsumerStep.Throw] : Enum.GetValues<ConsumerStep>();
        return new()
        {
            Steps = [.. Enumerable.Range(0, random.Between(1, 6)).Select(_ => random.Pick(possible))],
            Timer = buffers || random.Chance(0.5) ? TimeSpan.FromMilliseconds(random.Pick([200, 700, 2000])) : null,
            StartsTimerInBatch = !buffers && random.Chance(0.5),
            Buffers = buffers,
            AutoCheckpoint = buffers ? null : random.Pick<TimeSpan?>([null, null, TimeSpan.Zero, TimeSpan.FromSeconds(2)]),
            SkipsPoison = !buffers && random.Chance(0.3),
            CheckpointsAtShutdown = random.Chance(0.8),
            Mishaps = random.Pick([0.05, 0.3, 0.6]),
            LongestWait = TimeSpan.FromMilliseconds(random.Pick([20, 400, 1500])),
            BatchLimit = random.Pick([2, 10, 10_000]),
        };
    }

    public override string ToString() => FormattableString.Invariant(
        $"{string.Join(", ", Steps)}; timer {Timer}, in the first batch: {StartsTimerInBatch}; buffers: {Buffers}; automatic {AutoCheckpoint}; skips: {SkipsPoison}");
}
