using System.Globalization;
using Divvy.Core.Streams;
using Divvy.Core.Tests.Streams.Scenarios;

namespace Divvy.Core.Tests.Streams.Changeover;

/// <summary>Workers of ours and of the KCL on one table, in virtual time. Each shard gets a record at every tick; a
/// holder reads on from the checkpoint that it found, and checkpoints now and then.</summary>
internal sealed class MixedFleet
{
    public const int Shards = 12;

    private const int TicksPerSecond = 10;
    private const int TicksPerCheckpoint = 170;

    private readonly List<KclWorker> theirs = [];
    private readonly Dictionary<string, long> processed = [];
    private HashSet<(string Worker, string Key)> reading = [];
    private long tick;

    public MixedFleet()
    {
        for (var number = 0; number < Shards; number++)
            World.Put(new StreamLease($"s{number:00}") { Checkpoint = new("0") });
    }

    public LeaseWorld World { get; } = new();

    /// <summary>The longest that a lease which had had a reader was without one.</summary>
    public double LongestGapSeconds { get; private set; }

    public long Lost { get; private set; }

    private IEnumerable<KclWorker> Running => theirs.Where(worker => worker.StoppedAt is null);

    private List<string> WithMetrics => [.. theirs.Where(worker => worker.HasMetrics).Select(worker => worker.Name)];

    public int HeldBy(string worker) => reading.Count(reader => reader.Worker == worker);

    public void StartTheirs(string name, int version, bool isCompatible = false) =>
        theirs.Add(new KclWorker(name, version, World) { IsCompatible = isCompatible });

    public void StopTheirs(string name) => theirs.Single(worker => worker.Name == name).StoppedAt = World.Now;

    public void StopOurs(string name)
    {
        var worker = World.Worker(name);
        World.Leave(name);
        // As the lease table selects them: see KclMigrationRow.
        var heirs = theirs.Exists(other => other.IsCompatible) ? [] : WithMetrics;
        worker.Machine.Bequeath(heirs, worker.Local(World.Now));
        while (!worker.Machine.IsIdle)
            Tick();
        World.Kill(name);
    }

    public void Run(int seconds)
    {
        for (var left = seconds * TicksPerSecond; left > 0; left--)
            Tick();
    }

    private void Tick()
    {
        tick++;
        World.Run(TimeSpan.FromSeconds(1) / TicksPerSecond);
        foreach (var worker in Running)
            worker.Step(worker == Running.Last() ? WithMetrics : null);
        HashSet<(string Worker, string Key)> now =
        [
            .. Running.SelectMany(worker => worker.Holds.Keys.Select(key => (worker.Name, key))),
            .. World.Living.SelectMany(name => World.Worker(name).Holds.Keys.Select(key => (name, key))),
        ];
        foreach (var (_, key) in now.Except(reading))
        {
            var from = long.Parse(World.Table[key].Checkpoint.SequenceNumber, CultureInfo.InvariantCulture);
            Lost += Math.Max(0, from - processed.GetValueOrDefault(key));
        }

        reading = now;
        foreach (var (worker, key) in reading)
        {
            processed[key] = tick;
            if (tick % TicksPerCheckpoint == 0)
                MakeCheckpoint(worker, key, new Checkpoint($"{tick}"));
        }

        LongestGapSeconds = Math.Max(LongestGapSeconds, (tick - processed.Values.DefaultIfEmpty(tick).Min()) / (double)TicksPerSecond);
    }

    private void MakeCheckpoint(string name, string key, Checkpoint checkpoint)
    {
        if (theirs.Find(worker => worker.Name == name) is { } foreign)
        {
            foreign.Write(key, row => row with { Checkpoint = checkpoint });
            return;
        }

        var own = World.Worker(name);
        own.Machine.Begin(key, own.Holds[key], row => LeaseWrite.MakeCheckpoint(row, checkpoint), own.Local(World.Now), out var write);
        if (write is not null)
            World.Write(own, write);
    }
}
