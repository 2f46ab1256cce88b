using Divvy.Core.Health;

namespace Divvy.Core.Planning;

/// <summary>
/// Each instance carries its share of the load by capacity, within a tolerance, reached with few moves.
/// <para>
/// An instance above the tolerance gives away shards until it is not, the largest first that fit where there is the
/// most room. A shard too hot to fit anywhere stays, and its neighbours go instead. Such an instance only gives and the
/// others only receive, so each move is worth it whether or not the others are made. Where that does not do, a shard is
/// exchanged for a lighter one, and the two moves are made together.
/// </para>
/// <para>
/// An instance that has joined is below everybody and nobody need be above the tolerance: it is filled from those that
/// carry most.
/// </para>
/// <para>
/// Loads are never still. So a cluster at rest is left alone until somebody is above twice the tolerance; once
/// something moves, the tolerance itself is what is reached (<see cref="ClusterModel.IsAtRest"/>).
/// </para>
/// </summary>
internal sealed class LoadPlacement
{
    /// <summary>Aimed at a little below the tolerance, so that the next small change does not undo it.</summary>
    private const double Aim = 0.9;

    /// <summary>Below this part of its share, of load and of shards, an instance counts as new.</summary>
    private const double New = 0.5;

    /// <summary>The least part of the mean that a move has to gain where nothing fits within the tolerance.</summary>
    private const double LeastGain = 0.05;

    /// <summary>The same for an exchange, which ends within the tolerance.</summary>
    private const double LeastExchanged = 0.01;

    /// <summary>How much of a mean may be beside a hot shard in a cluster at rest.</summary>
    private const double Company = 0.2;

    /// <summary>Instances that are asked for an exchange.</summary>
    private const int MaxPartners = 32;

    /// <summary>Loads that differ by less than this part count as equal.</summary>
    private const double Rounding = 1e-6;

    private readonly ClusterModel model;
    private readonly PlacementDraft draft;
    private readonly double[] weights;
    private readonly double[] loads;
    private readonly LoadHeap room;
    private readonly bool[] gives;
    private readonly bool[] takes;
    private readonly double[] hottest;

    /// <summary>By instance: the lowest of the <see cref="levelsBefore"/> of those that have given it shards.</summary>
    private readonly double[] lowestGiver;

    private readonly double mean;
    private double reachable;

    /// <summary>By instance: its load for each unit of capacity, before any move for balance.</summary>
    private double[] levelsBefore = [];

    private List<int>?[] free = [];

    private LoadPlacement(ClusterModel model, PlacementDraft draft, double[] weights)
    {
        (this.model, this.draft, this.weights) = (model, draft, weights);
        loads = new double[model.Instances.Length];
        gives = new bool[loads.Length];
        takes = new bool[loads.Length];
        hottest = new double[loads.Length];
        lowestGiver = [.. loads.Select(_ => double.PositiveInfinity)];
        room = new LoadHeap(loads.Length);
        for (var s = 0; s < weights.Length; s++)
        {
            if (draft.Destination[s] is not (>= 0 and var at)) continue;
            loads[at] += weights[s];
            hottest[at] = Math.Max(hottest[at], weights[s]);
        }
        mean = Mean();
    }

    public static void Place(ClusterModel model, PlacementDraft draft, double[] weights)
    {
        var placement = new LoadPlacement(model, draft, weights);
        var before = (double[])placement.loads.Clone();
        placement.House();
        if (placement.mean <= 0) return;
        draft.LoadBefore = [.. before.Select((load, i) => placement.Ratio(i, load))];
        placement.Balance(before);
    }

    /// <summary>The load that can be shared out, by unit of capacity.</summary>
    private double Mean()
    {
        var (total, capacity) = (0.0, 0.0);
        foreach (var s in draft.Homeless) total += weights[s];
        for (var i = 0; i < loads.Length; i++)
        {
            if (!model.Accepts[i]) continue;
            total += loads[i];
            capacity += model.Weight[i];
        }
        return capacity > 0 ? total / capacity : 0;
    }

    /// <summary>What those can carry that no single hot shard fills: their share of the rest.</summary>
    private double Reachable()
    {
        var (total, capacity) = (0.0, 0.0);
        for (var i = 0; i < loads.Length; i++)
        {
            if (!model.Accepts[i] || hottest[i] > Limit(i)) continue;
            total += loads[i];
            capacity += model.Weight[i];
        }
        return capacity > 0 ? total / capacity : mean;
    }

    private double Ratio(int i, double load) => model.Weight[i] > 0 ? load / (mean * model.Weight[i]) : 0;

    /// <summary>Finds a place for shards that have none, the heaviest first.</summary>
    private void House()
    {
        for (var i = 0; i < loads.Length; i++)
        {
            if (model.Accepts[i]) room.Set(i, loads[i] / model.Weight[i]);
        }
        foreach (var s in draft.Homeless.OrderByDescending(s => weights[s]).ThenBy(s => s))
        {
            var to = room.Lowest(model.Penalised(s));
            if (to < 0) to = FallbackPlacement.Choose(model, draft.Held, s);
            if (to < 0) continue;
            draft.Send(s, to);
            loads[to] += weights[s];
            room.Set(to, loads[to] / model.Weight[to]);
        }
    }

    /// <param name="before">Loads without what has just found a place: it may not arrive for a while, and pushes nobody
    /// out before it has.</param>
    private void Balance(double[] before)
    {
        var tolerance = model.Policy.LoadTolerance;
        // What has just been split can be moved in a moment: until then its neighbours are not sent away for it.
        var waits = new bool[loads.Length];
        for (var s = 0; s < weights.Length; s++)
        {
            if (model.Shards[s].Inherits && model.Owner[s] >= 0) waits[model.Owner[s]] = true;
        }
        var sources = new List<int>();
        for (var i = 0; i < loads.Length; i++)
        {
            gives[i] = model.Accepts[i] && !waits[i] && before[i] > Start(i);
            if (gives[i]) sources.Add(i);
        }
        // Whoever is above the tolerance goes along once anybody is above what starts it.
        for (var i = 0; i < loads.Length && sources.Count > 0; i++)
        {
            if (gives[i] || waits[i] || !model.Accepts[i] || before[i] <= Start(i, tolerance)) continue;
            gives[i] = true;
            sources.Add(i);
        }
        reachable = Reachable();
        var newcomers = FindNewcomers();
        if (sources.Count == 0 && newcomers.Count == 0) return;
        levelsBefore = [.. loads.Select((load, i) => load / model.Weight[i])];
        free = FreeShards(evenMovedOfLate: false);
        sources.Sort((left, right) =>
        {
            var byLoad = Ratio(right, before[right]).CompareTo(Ratio(left, before[left]));
            return byLoad != 0 ? byLoad : left.CompareTo(right);
        });
        for (var i = 0; i < loads.Length; i++) Offer(i);
        foreach (var from in sources)
        {
            if (free[from] is { } shards) before[from] -= Part(shards, from, before[from]);
            Relieve(from, before[from]);
        }
        foreach (var from in sources) Exchange(from);
        foreach (var to in newcomers) Fill(to);
        // In a rolling deployment all shards have just moved, and those who were replaced must not stay idle for it.
        if (newcomers.Count == 0 || !model.Shards.Any(shard => shard.MovedOfLate)) return;
        var established = FindEstablished();
        free = FreeShards(evenMovedOfLate: true);
        foreach (var to in newcomers.Where(i => !established[i])) Fill(to);
    }

    /// <summary>By instance: whether it owns a shard that has not moved recently. Owning any shard is no such sign,
    /// because a new instance gets a single one on trial, and the others from later plans.</summary>
    private bool[] FindEstablished()
    {
        var established = new bool[loads.Length];
        for (var s = 0; s < weights.Length; s++)
        {
            if (model.Owner[s] >= 0 && !model.Shards[s].MovedOfLate) established[model.Owner[s]] = true;
        }
        return established;
    }

    /// <summary>By instance: its shards that may move, the heaviest first.</summary>
    private List<int>?[] FreeShards(bool evenMovedOfLate)
    {
        var byInstance = new List<int>?[loads.Length];
        for (var s = 0; s < weights.Length; s++)
        {
            if (draft.IsFree[s] && (evenMovedOfLate || !model.Shards[s].MovedOfLate))
                (byInstance[draft.Destination[s]] ??= []).Add(s);
        }
        foreach (var shards in byInstance)
        {
            shards?.Sort((left, right) =>
            {
                var byWeight = weights[right].CompareTo(weights[left]);
                return byWeight != 0 ? byWeight : left.CompareTo(right);
            });
        }
        return byInstance;
    }

    private double Limit(int i) => (1 + (Aim * model.Policy.LoadTolerance)) * mean * model.Weight[i];

    /// <summary>What an instance gives away to get to. A hot shard that is too much for any is left alone with next to
    /// nothing.</summary>
    private double Floor(int i) => hottest[i] > Limit(i)
        ? hottest[i] + (LeastGain * mean * model.Weight[i])
        : Limit(i);

    /// <summary>What an instance has to carry until something is done about it.</summary>
    private double Start(int i) => Start(i, model.Policy.LoadTolerance * (model.IsAtRest ? 2 : 1));

    private double Start(int i, double tolerance) => hottest[i] > Limit(i)
        ? hottest[i] + ((model.IsAtRest ? Company : LeastGain) * mean * model.Weight[i])
        : (1 + tolerance) * mean * model.Weight[i];

    /// <summary>The heap's lowest is who has the most room.</summary>
    private void Offer(int i)
    {
        if (model.Accepts[i] && !gives[i]) room.Set(i, loads[i] - Limit(i));
        else room.Remove(i);
    }

    private void Relieve(int from, double load)
    {
        var floor = Floor(from);
        while (load > floor && free[from] is { Count: > 0 } shards)
        {
            var to = room.Lowest([]);
            if (to < 0) return;
            var space = Limit(to) - loads[to];
            // Many light ones that do not help enough are not worth it: a heavy one goes first.
            var at = FitFor(shards, load - floor, space) ? -1 : ChooseBeyond(shards, from, load, to);
            if (at < 0) at = Choose(shards, load - floor, space);
            if (at < 0) at = ChooseBeyond(shards, from, load, to);
            if (at < 0) return;
            var s = shards[at];
            shards.RemoveAt(at);
            if (model.IsPenalised(s, to))
            {
                to = room.Lowest(model.Penalised(s));
                if (to < 0 || loads[to] + weights[s] > Limit(to)) continue;
            }
            load -= weights[s];
            Move(s, from, to);
        }
    }

    /// <summary>What was split because it was hot is parted before its neighbours go: the heat may still grow, and then
    /// two heavy halves alone with each other fit nowhere any more. Returns what has gone.</summary>
    private double Part(List<int> shards, int from, double load)
    {
        var halves = shards.Where(s => model.Shards[s].SplitFrom is not null)
            .GroupBy(s => model.Shards[s].SplitFrom).FirstOrDefault(group => group.Skip(1).Any());
        var to = room.Lowest([]);
        if (halves is null || to < 0) return 0;
        var half = halves.First();
        if (model.IsPenalised(half, to) || ChooseBeyond([half], from, load, to) < 0) return 0;
        shards.Remove(half);
        Move(half, from, to);
        return weights[half];
    }

    /// <summary>The lightest shard that ends the excess and fits, else the heaviest that fits; -1: none does.</summary>
    private int Choose(List<int> shards, double excess, double space)
    {
        var fits = FirstAtMost(shards, space);
        if (fits == shards.Count) return -1;
        var below = FirstAtMost(shards, excess);
        // The one before is the lightest that is heavier than the excess.
        return below > fits ? below - 1 : fits;
    }

    /// <summary>Whether those that fit are enough.</summary>
    private bool FitFor(List<int> shards, double excess, double space)
    {
        for (var at = FirstAtMost(shards, space); at < shards.Count && excess > 0; at++) excess -= weights[shards[at]];
        return excess <= 0;
    }

    /// <summary>Where nothing fits within the tolerance, the shard that leaves the two the most alike, if that gains
    /// something.</summary>
    private int ChooseBeyond(List<int> shards, int from, double load, int to)
    {
        var (own, other) = (model.Weight[from], model.Weight[to]);
        var even = ((load * other) - (loads[to] * own)) / (own + other);
        var at = FirstAtMost(shards, even);
        var (best, least) = (-1, (load / own) - (LeastGain * mean));
        for (var candidate = Math.Max(0, at - 1); candidate <= at && candidate < shards.Count; candidate++)
        {
            var weight = weights[shards[candidate]];
            var worst = Math.Max((load - weight) / own, (loads[to] + weight) / other);
            if (worst < least) (best, least) = (candidate, worst);
        }
        return best;
    }

    private int FirstAtMost(List<int> shards, double weight) => LoadExchange.FirstAtMost(weights, shards, weight);

    private void Move(int s, int from, int to)
    {
        loads[from] -= weights[s];
        loads[to] += weights[s];
        takes[to] = true;
        lowestGiver[to] = Math.Min(lowestGiver[to], levelsBefore[from]);
        draft.IsFree[s] = false;
        draft.Send(s, to);
        draft.Balancing.Add(s);
        Offer(to);
    }

    /// <summary>Exchanges shards with those that have the most room while that helps.</summary>
    private void Exchange(int from)
    {
        while (loads[from] - Floor(from) is > 0 and var excess && free[from] is { Count: > 0 } given && IsWell(from))
        {
            var least = Math.Min(excess, LeastExchanged * mean * model.Weight[from]);
            var best = (To: -1, Given: 0, Returned: new List<int>(), Relief: least);
            foreach (var to in WithMostRoom())
            {
                if (free[to] is not { Count: > 0 } returned || !IsWell(to)) continue;
                var found = new LoadExchange(weights).Find(given, returned, excess, Limit(to) - loads[to]);
                if (found.Relief < best.Relief || found.Returned.Count == 0) continue;
                if (model.IsPenalised(found.Given, to)) continue;
                if (found.Returned.Exists(s => model.IsPenalised(s, from))) continue;
                best = (to, found.Given, found.Returned, found.Relief);
            }
            if (best.To < 0) return;
            int[] all = [best.Given, .. best.Returned];
            foreach (var s in all)
            {
                var (here, there) = s == best.Given ? (from, best.To) : (best.To, from);
                free[here]!.Remove(s);
                draft.Together[s] = all;
                Move(s, here, there);
            }
        }
    }

    private IEnumerable<int> WithMostRoom() => Enumerable.Range(0, loads.Length)
        .Where(i => model.Accepts[i] && !gives[i] && loads[i] < Limit(i))
        .OrderBy(i => loads[i] - Limit(i)).ThenBy(i => i).Take(MaxPartners);

    /// <summary>An instance on trial moves one shard at a time, and not two.</summary>
    private bool IsWell(int i) =>
        model.Instances[i] is { Takes: HealthState.Well, Gives: HealthState.Well };

    /// <summary>Instances that carry next to nothing and hold few shards: they have just come.</summary>
    private List<int> FindNewcomers()
    {
        var (shards, capacity) = (0, 0.0);
        for (var i = 0; i < loads.Length; i++)
        {
            if (!model.Accepts[i]) continue;
            shards += draft.Held[i];
            capacity += model.Weight[i];
        }
        var newcomers = new List<int>();
        for (var i = 0; i < loads.Length; i++)
        {
            if (!model.Accepts[i] || gives[i] || loads[i] >= New * reachable * model.Weight[i]) continue;
            if (draft.Held[i] < New * Math.Floor(shards * model.Weight[i] / capacity)) newcomers.Add(i);
        }
        return newcomers;
    }

    /// <summary>Takes from whoever carries most, until the newcomer carries its share but for the tolerance.
    /// It stays below what each giver has carried, because that giver's move would otherwise gain nothing.</summary>
    private void Fill(int to)
    {
        var least = (1 - model.Policy.LoadTolerance) * reachable;
        var givers = new LoadHeap(loads.Length);
        for (var i = 0; i < loads.Length; i++)
        {
            if (i != to && !takes[i] && free[i] is { Count: > 0 } && loads[i] > least * model.Weight[i])
                givers.Set(i, -loads[i] / model.Weight[i]);
        }
        while (loads[to] < least * model.Weight[to] && givers.Lowest([]) is >= 0 and var from)
        {
            var ceiling = Math.Min(lowestGiver[to], levelsBefore[from]) * (1 - Rounding);
            var missing = (Math.Min(reachable, ceiling) * model.Weight[to]) - loads[to];
            var shards = free[from]!;
            var at = FirstAtMost(shards, Math.Min(missing, loads[from] - (least * model.Weight[from])));
            while (at < shards.Count && model.IsPenalised(shards[at], to)) at++;
            if (at == shards.Count)
            {
                givers.Remove(from);
                continue;
            }
            var s = shards[at];
            shards.RemoveAt(at);
            gives[from] = true;
            Move(s, from, to);
            givers.Set(from, -loads[from] / model.Weight[from]);
        }
    }
}
