using Divvy.Programs.Language;

namespace Divvy.Programs.Generation;

/// <summary>Draws a few programs that share three entities. Each group favors a few instructions, and has few names
/// for timers, effects and items, so that its programs meet each other's work.</summary>
internal sealed class GroupGenerator
{
    private const int MaxDepth = 4;

    private static readonly List<Instruction> fillers = BlockParser.Parse("60x distant t*; 60x distant u*; 20x put k3* 700");

    private readonly Random random;
    private readonly Mix mix;
    private readonly List<Op> favored;
    private readonly string[] entities;
    private readonly int group;
    private readonly double repeatChance;

    /// <summary>It has many programs and favors nothing, so that rare features meet too.</summary>
    private readonly bool isBroad;

    /// <summary>Its first entity begins with more values than one transaction can change, and is often emptied.</summary>
    private readonly bool isLarge;

    /// <summary>How many more instructions the current program may have.</summary>
    private int budget;

    public GroupGenerator(Random random, Mix mix, int group)
    {
        this.random = random;
        this.mix = mix;
        this.group = group;
        isBroad = random.Chance(0.04);
        favored = [.. mix.Favored, .. random.Subset(mix.Enabled, isBroad ? 1 : 0.15)];
        favored.AddRange([.. favored.SelectMany(PartnersOf)]);
        isLarge = random.Chance(0.02);
        if (isLarge)
            favored.AddRange([Op.Delete, Op.Empty, Op.Remove]);
        entities = [$"a{group}", $"b{group}", $"c{group}"];
        if (random.Chance(0.4))
            entities[random.Pick(0, 0, 1, 2)] = $"x{group}";
        repeatChance = random.Chance(0.07) ? 0.3 : 0;
    }

    public List<Step> Draw(int lengthMs)
    {
        List<Step> steps = isLarge ? [.. fillers.Select(filler => new Step(0, new(Op.Call, entities[0]) { Body = [filler] }))] : [];
        var atMs = random.Next(lengthMs);
        var gapMs = random.Pick(3, 300, 3000, 8000);
        for (var count = isBroad ? 30 : random.Next(2, 9); count > 0; count--)
        {
            budget = random.Pick(3, 6, 12);
            var op = random.Chance(0.5) ? Op.Call : DrawOp(Grammar.Programs);
            var program = Draw(op, new());
            // A request right behind another one meets that turn's write in flight.
            if (program is { Op: Op.Call, Times: 1 } && random.Chance(isLarge || program.Body.Any(one => one.Times > 1) ? 0.8 : 0.15))
                program = new(Op.Together) { Body = [program, DrawFollower(program)] };
            steps.Add(new(atMs % lengthMs, program));
            atMs += random.Next(gapMs);
        }

        return steps;
    }

    /// <summary>The instructions without which another one has nothing to act on. A cancellation often misses, so it counts twice.</summary>
    private static Op[] PartnersOf(Op op) => op switch
    {
        Op.Cancel => [Op.Effect, Op.Cancel],
        Op.OnResult => [Op.Effect],
        Op.Disarm => [Op.After, Op.Disarm],
        Op.Remove or Op.Empty or Op.Scan => [Op.Put],
        Op.Take => [Op.Append],
        Op.Watch => [Op.Publish],
        Op.Renew => [Op.Every, Op.Each, Op.Renew, Op.Wait],
        Op.Together => [Op.Call, Op.Do],
        Op.Race or Op.Parallel or Op.Compensate or Op.Peek => [Op.Call, Op.Send],
        Op.If or Op.Value or Op.Time => [Op.Call, Op.Set],
        _ when op.IsControl() => [Op.Call],
        _ => [],
    };

    /// <summary>A read of the same entity, or the same call without its repetitions.</summary>
    private Instruction DrawFollower(Instruction call) => random.Chance(0.5)
        ? new(Op.Read, call.Name)
        : call with { Body = [.. call.Body.Select(one => one with { Times = 1 })] };

    private Op DrawOp(IReadOnlyList<Op> allowed)
    {
        var choices = favored.FindAll(allowed.Contains);
        if (choices.Count == 0 || random.Chance(0.3))
            choices = mix.Enabled.FindAll(allowed.Contains);
        return random.Pick(choices.Count > 0 ? choices : allowed);
    }

    private Instruction Draw(Op op, Place place)
    {
        budget--;
        var one = new Instruction(op, DrawName(op), DrawNumber(op, place));
        var sender = place.Entity;
        if (op.NamesEntity())
        {
            if (DrawEntity(op, place) is not { } entity)
                return new(Op.Wait, "", 20);
            one = one with { Name = entities[entity] };
            place = place with { Entity = entity };
        }

        if (!place.IsRepeated && !op.IsHandler() && !op.IsRecurring() && op is not (Op.Wait or Op.Read or Op.Peek or Op.List or Op.Stray or Op.Time) && random.Chance(repeatChance))
        {
            var isSpread = one.Name is not "" && random.Chance(op.NamesEntity() ? 0.4 : 0.8);
            // Only messages and items fit into a turn in greater numbers.
            var most = op is Op.Send or Op.Put ? 120 : 60;
            one = one with { Times = random.Pick(6, 6, 24, most, most), Name = isSpread ? $"{one.Name}*" : one.Name };
            // Their waits and retries add up.
            budget = Math.Min(budget, 2);
            place = place with { Times = one.Times };
        }

        one = one with { Body = DrawBody(op, Enter(op, place), sender) };
        return op.IsRecurring() && random.Chance(0.15) ? WithRenewal(one) : one;
    }

    private static Place Enter(Op op, Place place) => place with
    {
        Depth = place.Depth + 1,
        Times = op.IsRecurring() ? 4 * place.Times : place.Times,
        IsCaught = op is Op.Try or Op.Compensate or Op.Parallel || (place.IsCaught && op.IsControl()),
        IsConcurrent = op.IsConcurrent() || (place.IsConcurrent && op.IsControl()),
        IsDetached = op is Op.Abandon or Op.Within or Op.Parallel || (place.IsDetached && op.IsControl()),
    };

    private static bool DependsOnReplay(Instruction one) => one.Op is Op.Together or Op.Race or Op.Parallel or Op.Peek or Op.If or Op.Time;

    /// <summary>A branch that goes on only in a later run would take the identifiers and the recorded reads of another.</summary>
    private static void EndAtFlaky(List<Instruction> body)
    {
        var count = body.FindIndex(one => one.FlattenOwn().Any(inner => inner.Op == Op.Flaky)) + 1;
        if (count > 0)
            body.RemoveRange(count, body.Count - count);
    }

    /// <summary>Has a recurring timer set itself again, with the same or another schedule and other arguments.</summary>
    private Instruction WithRenewal(Instruction timer)
    {
        var successor = random.Chance(0.7) ? timer : timer with { Op = random.Pick(Op.Every, Op.Each), Number = random.Pick(100, 1000) };
        return timer with { Body = [.. timer.Body, random.Chance(0.3) ? new(Op.Renew, timer.Name) : successor] };
    }

    /// <summary>Two calls, of which the second depends on the order in which concurrent branches get their replies.</summary>
    private Instruction DrawOrderedBranch(Place place)
    {
        var inner = Enter(Op.Do, place);
        return new(Op.Do) { Body = [Draw(random.Pick(Op.Call, Op.Read), inner), new(Op.NewId), Draw(Op.Call, inner)] };
    }

    /// <summary>A step that often fails or has a time limit, and the call that undoes it.</summary>
    private List<Instruction> DrawCompensated(Place place)
    {
        var step = Draw(Op.Call, place);
        if (step.Op == Op.Call && !place.IsCrowded && random.Chance(0.5))
            step = step with { Body = [.. step.Body, new(Op.Flaky, "", 1)] };
        if (mix.Enabled.Contains(Op.Within) && random.Chance(0.5))
            step = new(Op.Within, "", DrawNumber(Op.Within, place)) { Body = [step] };
        return [step, Draw(Op.Call, place) with { Times = 1 }];
    }

    private bool Allows(Op op, Place place) => place.Allows(op) && (op != Op.NewId || !place.IsConcurrent || mix.Enabled.Contains(Op.Race));

    private List<Instruction> DrawBody(Op owner, Place place, int? sender)
    {
        var allowed = Grammar.BodyOf(owner).Where(op => !op.IsHandler() && Allows(op, place) && !mix.Excluded.Contains(op)).ToList();
        List<Instruction> body = [];
        if (allowed.Count == 0)
            return owner == Op.Stray && random.Chance(0.7) ? [Draw(Op.OnFailure, place with { Entity = sender })] : body;
        if (random.Chance(owner.IsEffect() || place.IsRepeated ? 0.4 : 0.1))
            body.Add(Draw(Op.Wait, place));
        for (var count = random.Next(owner.IsEffect() ? 0 : 1, 4); count > 0 && budget > 0; count--)
            body.Add(Draw(DrawOp(allowed), place));
        if (owner is Op.Together or Op.Race && !place.IsCrowded && place.Allows(Op.Call) && Allows(Op.NewId, place) && random.Chance(0.25))
            body.AddRange([DrawOrderedBranch(place), DrawOrderedBranch(place)]);
        // Concurrency needs two, and sequences of calls are what can interleave.
        while (owner is Op.Together or Op.Race or Op.Parallel or Op.Do && body.Count < 2 && !place.IsCrowded && place.Allows(Op.Call))
            body.Add(Draw(owner != Op.Do && random.Chance(0.3) ? Op.Do : Op.Call, place));
        if (owner == Op.Compensate && place.Allows(Op.Call))
            body.AddRange(DrawCompensated(place));
        // What a turn decides matters only if a call follows.
        if (body is [.., { Op: Op.Race or Op.Value or Op.Time }] && place.Allows(Op.Call))
            body.Add(Draw(Op.Call, place));
        if (body.Find(one => one.Op.IsTimer() || one.Op.IsEffect()) is { Times: 1 } work && random.Chance(0.1))
            body.Add(new(work.Op.IsTimer() ? Op.Disarm : Op.Cancel, work.Name));
        // Code fails most often after it has done something.
        if (place.Depth > 1 && place.Allows(Op.Flaky) && random.Chance(body.Exists(DependsOnReplay) ? 0.5 : 0.15))
            body.Add(Draw(Op.Flaky, place));
        if (place.IsConcurrent && owner is not (Op.Together or Op.Race))
            EndAtFlaky(body);
        foreach (var handler in Grammar.BodyOf(owner).Where(op => op.IsHandler() && mix.Enabled.Contains(op) && random.Chance(0.4)))
            body.Add(Draw(handler, place with { Entity = sender }));
        return body;
    }

    /// <summary>A turn waits only for later entities, because two chains that wait for each other just time out.
    /// Sometimes it calls itself, which must fail at once.</summary>
    private int? DrawEntity(Op op, Place place)
    {
        if (place.Entity is not { } own || op is not (Op.Call or Op.Keyed or Op.Read or Op.Peek))
            return random.Pick(0, 0, 0, 1, 2);
        if (!place.IsRepeated && random.Chance(0.03))
            return own;
        return own + 1 < entities.Length ? random.Next(own + 1, entities.Length) : null;
    }

    private string DrawName(Op op) => op switch
    {
        Op.Put or Op.Remove => $"k{random.Next(6)}",
        Op.Effect or Op.Ordered or Op.Cancel => random.Pick("e", "e", "f"),
        Op.As or Op.Request => random.Pick("ann", "bob"),
        _ when op.IsTimer() || op is Op.Disarm or Op.Renew => random.Pick("t", "t", "u"),
        _ => "",
    };

    private int DrawNumber(Op op, Place place) => op switch
    {
        Op.Set => random.Chance(mix.RejectedShare) ? -1 : random.Next(5),
        Op.Put or Op.Append => random.Pick(0, 700, 2000),
        Op.Race => random.Next(2),
        Op.If => random.Pick(0, 0, 1),
        Op.Within => random.Pick(100, 1000, 3000),
        Op.Read or Op.Peek => place.IsRepeated ? 0 : random.Pick(0, 0, 5000, 40_000),
        Op.List => random.Pick(0, 40),
        Op.After => random.Pick(0, 300, 2000, 5000, 12_000),
        Op.Every or Op.Each or Op.Cron => random.Pick(100, 1000, 4000),
        Op.Wait => place.IsCrowded ? random.Pick(2, 200) : random.Pick(2, 20, 200, 200, 1500, 7000),
        Op.Flaky => random.Pick(1, 1, 2, 3),
        Op.Keyed => random.Next(1, 6),
        Op.Request => (10 * group) + random.Next(1, 4),
        Op.Watch => random.Pick(1000, 8000),
        _ => 0,
    };

    /// <summary>Where an instruction is drawn for.</summary>
    /// <param name="Entity">The index of the entity that runs it; null: a client does.</param>
    /// <param name="Depth">How many blocks enclose it.</param>
    /// <param name="Times">How often those repeat it.</param>
    /// <param name="IsCaught">Its exception would be caught in the same run.</param>
    private sealed record Place(int? Entity = null, int Depth = 0, int Times = 1, bool IsCaught = false)
    {
        /// <summary>Other branches of its run can be in progress.</summary>
        public bool IsConcurrent { get; init; }

        /// <summary>It can run on another thread, or after the end of its run.</summary>
        public bool IsDetached { get; init; }

        public bool IsRepeated => Times > 1;

        public bool IsCrowded => Times > 6;

        public bool Allows(Op op) => op switch
        {
            // The manual requires that each run makes the same calls.
            Op.Flaky when IsCaught => false,
            Op.NewId or Op.Race when IsDetached => false,
            Op.Flaky or Op.Throw or Op.List or Op.Stray => !IsCrowded,
            _ when op.IsRecurring() => !IsRepeated,
            _ => Depth <= MaxDepth || Grammar.BodyOf(op).Count == 0,
        };
    }
}
