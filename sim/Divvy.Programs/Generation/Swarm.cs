using System.Security.Cryptography;
using System.Text;
using Divvy.Programs.Language;

namespace Divvy.Programs.Generation;

/// <summary>Draws a script from a seed. Each seed uses only some instructions, commands and faults, because a run with
/// all of them gets far in none: every deletion would empty the collections, and every fault would excuse late work.</summary>
public static class Swarm
{
    private const int GroupsPerRound = 100_000;

    /// <summary>Release 0.4.0 does not repeat the order of replies or the time, replays calls that have changed nothing, and drops work in silence.</summary>
    private static readonly Op[] beyondFormerRelease = [Op.Race, Op.Parallel, Op.Within, Op.Compensate, Op.Peek, Op.Stray, Op.Time];

    public static Settings DrawSettings(ulong seed)
    {
        var random = RandomOf(seed, "settings");
        return new()
        {
            Nodes = random.Pick(1, 3),
            Shards = random.Pick(1, 2, 4, 8),
            Database = random.Chance(0.5),
            OnDemand = random.Chance(0.3),
            PerTurn = random.Chance(0.3),
            Evict = random.Chance(0.3),
            Attempts = random.Pick(1, 2, 2, 3, 4),
            Queue = random.Pick(8, 1024),
            Outbox = random.Pick(16, 4096, 4096),
            Events = random.Pick(2, 1000, 1000),
            EventSeconds = random.Pick(5, 3600, 3600),
            Effects = random.Pick(1, 6, 100),
            Megabytes = random.Pick(2, 4, 512),
            Skew = random.Pick(0, 0, 0, 5),
        };
    }

    public static Script Draw(ulong seed, Settings settings, SwarmOptions options)
    {
        var random = RandomOf(seed, "steps");
        var lengthMs = Math.Max(1, (int)options.Length.TotalMilliseconds);
        var drawn = Enum.GetValues<Op>().Where(op => op != Op.Await && (options.IsSimulated || !op.NeedsSimulator()));
        var enabled = random.Subset(drawn, random.Pick(0.5, 0.7, 1));
        var excluded = options.HasFormerRelease ? beyondFormerRelease : [];
        enabled.RemoveAll(excluded.Contains);
        // What all groups favor makes a backlog of its kind, which unrelated entities then share.
        var common = random.Subset(enabled.Intersect([Op.Set, Op.Put, Op.Send, Op.After, Op.Effect, Op.Read, Op.Together]), 0.25);
        var mix = new Mix(enabled, common, RejectedShare: common.Contains(Op.Set) ? random.Pick(0.1, 0.9) : random.Pick(0, 0.3))
        {
            Excluded = excluded,
        };
        List<Step> programs = [];
        for (var group = options.Round * GroupsPerRound; programs.Count < options.Programs; group++)
            programs.AddRange(new GroupGenerator(random, mix, group).Draw(lengthMs));

        var commands = Grammar.Commands.Intersect(enabled).Except([Op.Later]).ToList();
        var isCalm = random.Chance(0.3);
        // The others excuse late work, as faults do.
        commands.RemoveAll(op => op is not (Op.Retry or Op.Drop or Op.Rebuild or Op.Rewind) && (isCalm || random.Chance(0.5)));
        var faults = isCalm ? [] : DrawFaults(random, settings, options, programs);
        // Operators act most when something is wrong.
        var operations = DrawCommands(random, commands, options)
            .ConvertAll(step => faults.Count > 0 && random.Chance(0.3) ? step with { AtMs = random.Pick(faults).AtMs + random.Next(1000) } : step);
        if (!options.HasFormerRelease)
            AddKeysAndWaits(RandomOf(seed, "keys"), programs);
        List<Step> steps = [.. programs.Concat(faults).Concat(operations).OrderBy(step => step.AtMs)];
        if (enabled.Contains(Op.Later) && random.Chance(0.3))
        {
            // On another day, some of the same programs run again, and parked work may be retried.
            var again = random.Subset(programs, 0.3).Concat(DrawCommands(random, commands.Intersect([Op.Retry]), options));
            steps.Add(new(0, new(Op.Later)));
            steps.AddRange(again.Select(step => step with { AtMs = step.AtMs / 4 }).OrderBy(step => step.AtMs));
        }

        return new(seed, settings, steps);
    }

    /// <summary>The seed is hashed, because the sequences of neighboring seeds of <see cref="Random"/> are alike.</summary>
    private static Random RandomOf(ulong seed, string part) => new(BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{seed} {part}"))));

    /// <summary>Sends some calls as the only call of a request, and has a client wait for the outcome of some.</summary>
    private static void AddKeysAndWaits(Random random, List<Step> programs)
    {
        var requestShare = random.Pick(0, 0.1, 0.3);
        var waitShare = random.Pick(0, 0.1, 0.3);
        foreach (var (index, step) in programs.Index().Where(one => one.Item.Instruction is { Op: Op.Call or Op.Keyed, Times: 1 }).ToList())
        {
            var key = SingleCallRequests.FirstKey + random.Next(SingleCallRequests.Variants);
            if (random.Chance(requestShare))
                programs[index] = step with { Instruction = step.Instruction with { Op = Op.Keyed, Number = key } };
            var wait = new Instruction(Op.Await, step.Instruction.Name, random.Pick(0, 1000, 8000, 8000, 30_000));
            if (random.Chance(waitShare))
                programs.Add(new(Math.Max(0, step.AtMs - random.Pick(0, 3, 300, 3000)), wait));
        }
    }

    private static string DrawNode(Random random) => $"n{random.Next(1, 4)}";

    private static List<Step> DrawCommands(Random random, IEnumerable<Op> commands, SwarmOptions options)
    {
        var lengthMs = Math.Max(1, (int)options.Length.TotalMilliseconds);
        List<Step> steps = [];
        foreach (var op in commands)
        {
            var count = op is Op.Retry or Op.Move or Op.Split or Op.Merge ? random.Next(1, 5) : 1;
            // Work is parked some seconds after its program has begun.
            var latestMs = op is Op.Retry or Op.Drop ? lengthMs + 8000 : lengthMs;
            for (; count > 0; count--)
            {
                steps.Add(new(random.Next(latestMs), op switch
                {
                    Op.Move => new(op, DrawNode(random), random.Next(8)),
                    Op.Split or Op.Merge => new(op, "", random.Next(8)),
                    // A cron timer skips what is more than a minute late.
                    Op.Pause when options.IsSimulated && random.Chance(0.15) => new(op, "", 65_000),
                    Op.Pause => new(op, "", random.Pick(500, 3000, 12_000)),
                    _ => new(op),
                }));
            }
        }

        return steps;
    }

    private static List<Step> DrawFaults(Random random, Settings settings, SwarmOptions options, List<Step> programs)
    {
        var possible = Grammar.Faults.Where(op => (options.IsSimulated || !op.NeedsSimulator()) && Fits(op, settings)).ToList();
        List<Op> kinds = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Pick(possible))];
        // To an entity, most faults look like a crash. These do not, so they get a share of their own.
        kinds.AddRange(random.Subset(possible.Intersect([Op.FullStore, Op.FullShard, Op.Restore, Op.Failover, Op.Downgrade, Op.Lose]), 0.15));
        if (!options.IsSimulated || random.Chance(0.3))
            kinds.Add(Op.Crash);
        List<Step> steps = [];
        for (var count = options.IsSimulated ? random.Pick(1, 3, 6, 12) : random.Next(2, 6); count > 0; count--)
        {
            var op = random.Pick(kinds);
            var name = op is Op.PowerCut or Op.BadNetwork or Op.FullStore or Op.Restore or Op.Failover ? "" : DrawNode(random);
            var durationMs = random.Pick(50, 500, 2000, 6000, 9000);
            // It strikes while some program is in flight. Going back strikes at its end.
            var strikesMs = random.Pick(programs).AtMs + random.Next(random.Pick(5, 50, 1000));
            var atMs = op is Op.Restore or Op.Failover ? Math.Max(0, strikesMs - durationMs) : strikesMs;
            steps.Add(new(atMs, new(op, name, durationMs)));
        }

        return steps;
    }

    private static bool Fits(Op fault, Settings settings) => fault switch
    {
        Op.NoDatabase or Op.Failover => settings.Database,
        Op.FullStore => !settings.Database,
        Op.FullShard => settings is { OnDemand: false, Megabytes: <= 4 },
        Op.Isolate or Op.Cut or Op.OneWay or Op.Lose or Op.LostDisk => settings.Nodes >= 3,
        _ => true,
    };
}
